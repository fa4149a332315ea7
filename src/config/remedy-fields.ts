/** The fields of `policy` that turn restart and early deregistration on and off. remedies.ts applies their defaults. */
import * as v from 'valibot';
import { DEREGISTER_AFTER_MS } from '../core/policy.ts';
import { DURATION_EXAMPLES, formatDuration } from './duration.ts';
import { text } from './schema-parts.ts';
import { allowed } from './wording.ts';

export const remedyFields = {
  restart: v.pipe(
    v.exactOptional(v.boolean(allowed('true or false'))),
    v.description(
      'Restarts a killed or crashed member on its host, and replaces its instance only if that fails. Needs a systemd unit or a container. The profile fast turns it on. Default false.',
    ),
  ),
  restartMajority: v.pipe(
    v.exactOptional(v.boolean(allowed('true or false'))),
    v.description(
      'Kills and restarts members that hang together, if the other members hold a copy of every map entry. Needs restart and two backups of all maps, and cannot be combined with prefer: data. Default false.',
    ),
  ),
  deregisterAfter: v.pipe(
    v.exactOptional(text(/^([0-9]{1,9}(ms|s|m|h)|off)$/, `${DURATION_EXAMPLES}, or off`)),
    v.description(
      `How long a member may fail before it is deregistered from the load balancer, if no other member fails. Write off to wait for its eviction. The profile fast sets 0s. It is off in the profile careful, in low-cost mode and behind a Network Load Balancer. Default ${formatDuration(DEREGISTER_AFTER_MS)}.`,
    ),
  ),
};
