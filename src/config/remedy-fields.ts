/** The fields of `policy` that turn the optional remedies on and off. remedies.ts applies their defaults. */
import * as v from 'valibot';
import { DEREGISTER_AFTER_MS, PROFILES } from '../core/policy.ts';
import { DURATION_EXAMPLES, formatDuration } from './duration.ts';
import { text } from './schema-parts.ts';
import { allowed } from './wording.ts';

const durationOrOff = v.exactOptional(text(/^([0-9]{1,9}(ms|s|m|h)|off)$/, `${DURATION_EXAMPLES}, or off`));

export const remedyFields = {
  restart: v.pipe(
    v.exactOptional(v.boolean(allowed('true or false'))),
    v.description(
      'Restarts a killed, crashed or degraded member on its host. See docs/rules.md for when its instance is replaced instead. Needs a systemd unit or a container. The profile fast turns it on. By default it follows what the hosts report, and until then whether member.service is set.',
    ),
  ),
  restartMajority: v.pipe(
    v.exactOptional(v.boolean(allowed('true or false'))),
    v.description(
      'Restarts members that hang together, one after the other, if the other members hold a copy of every map entry. Needs restart and two backups of all maps, and cannot be combined with prefer: data. See docs/rules.md for the other conditions. By default it is on while three copies are counted, unless the silence tolerance is over 10s.',
    ),
  ),
  deregisterAfter: v.pipe(
    durationOrOff,
    v.description(
      `How long a member may fail before it is deregistered from the load balancer, with the exceptions in docs/rules.md. Write off to wait for its eviction; a member that is degraded or shutting down is still drained. The profile fast sets 0s, and so do three counted copies with the short waits. The profile careful and low-cost mode default to off. Behind a Network Load Balancer it is always off. Default ${formatDuration(DEREGISTER_AFTER_MS)}.`,
    ),
  ),
  failureBudget: v.pipe(
    durationOrOff,
    v.description(
      `How much failing time makes a member degraded, so that it is restarted or replaced. With off, it is only reported. The waits for failing application checks scale with it. The profile careful has ${formatDuration(PROFILES.careful.failureBudgetMs)}. Default ${formatDuration(PROFILES.balanced.failureBudgetMs)}.`,
    ),
  ),
};
