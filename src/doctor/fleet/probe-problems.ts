/** Reads a prober's findings as problems with their fixes, and tells a failed member from a wrong setting. */

import type { Fleet } from '../../config/fleet.ts';
import { type Probe, type ProbeResult, passedApplicationCheck } from '../../core/model/observed/probes.ts';
import { REDEPLOY, SEE_EXPLAIN } from '../fixes.ts';

/** One problem of one member, as one prober sees it. */
export interface ProbeProblem {
  readonly id: string;
  readonly what: string;
  /**
   * How to fix the problem: an instruction, or the number of a port that has to be opened. `null` if the member is
   * still starting, so that it is too early to tell whether anything is wrong.
   */
  readonly fix: string | number | null;
  /** With a port as the fix: nothing shows that the JVM runs. A hung JVM too stops accepting connections. */
  readonly mayBeDown?: boolean;
}

/**
 * @param all the findings of the same round
 * @param isBooting the instance is new, and does not pass the load balancer's health check yet
 */
export const problemsIn = (
  fleet: Fleet,
  finding: ProbeResult,
  all: readonly ProbeResult[],
  isBooting: boolean,
): readonly ProbeProblem[] => {
  const { judgement } = finding;
  if (isBooting && judgement.says === 'fails') return [{ id: 'starting', what: 'is still starting', fix: null }];
  if (isHung(finding)) return [{ id: 'member', what: 'is unresponsive', fix: SEE_EXPLAIN }];
  // The endpoints of a failed member say nothing about their settings.
  if (hasFailed(finding)) return memberProblems(fleet, finding);
  // One failed member can block the application on all members.
  const waitsForPeer = isUnanswered(finding.application) && all.some((each) => isHung(each) || hasFailed(each));
  const problems = [
    ...memberProblems(fleet, finding),
    ...(waitsForPeer ? [] : endpointProblems('application', fleet.application, finding.application)),
    ...endpointProblems('memory', fleet.memory, finding.memory),
  ];
  const mayBeDown = judgement.says !== 'works' && !passedApplicationCheck(finding);
  // Report each blocked port only once, because the application and its metrics often share a port.
  return problems
    .filter(({ fix }, index) => typeof fix !== 'number' || problems.findIndex((each) => each.fix === fix) === index)
    .map((each) => ({ ...each, mayBeDown }));
};

/** The host's kernel accepted the connection, so the network is open. */
const isUnanswered = (probe: Probe<unknown> | null): boolean =>
  probe?.answer === 'silent' && probe.cause === 'answerTimeout';

/** A hung JVM's busiest port, which is the member's, fills its backlog first. It then looks like a blocked port. */
const isHung = (finding: ProbeResult): boolean => {
  const { judgement, isPortSilent, application, memory } = finding;
  const isSilent = isPortSilent === true || (judgement.says === 'fails' && judgement.evidence === 'silence');
  return isSilent && !passedApplicationCheck(finding) && [application, memory].some(isUnanswered);
};

/** A failure with a remedy may be a wrong setting, and a silent port may be blocked. */
const hasFailed = ({ judgement, isPortSilent }: ProbeResult): boolean =>
  judgement.says === 'fails' && judgement.remedy === undefined && isPortSilent !== true;

const memberProblems = ({ member }: Fleet, finding: ProbeResult): readonly ProbeProblem[] => {
  const { judgement, noList, work, isPortSilent } = finding;
  const id = 'member-port';
  // Also check `isPortSilent`. While the application answers, `judgement` is the same for a blocked member port as for
  // a hung member.
  if (judgement.says === 'unreached' || isPortSilent === true)
    return [{ id, what: `gives no connection on member port ${member.port}`, fix: member.port }];
  if (judgement.says === 'unreadable' || judgement.says === 'fails') {
    const { cause, remedy } = judgement;
    const fix =
      remedy?.replace(/^[,\s]*(and )?/, '') ??
      `if the member is healthy, set member.port to its port, ${REDEPLOY}; otherwise ${SEE_EXPLAIN}`;
    return [{ id: 'member', what: `${cause} (port ${member.port})`, fix }];
  }
  const canary = {
    id: 'canary',
    what: `does not admit the canary with cluster name ${member.cluster}`,
    fix: `set member.cluster and member.version to those of the members (canary: off if clients need credentials or TLS), ${REDEPLOY}`,
  };
  return [
    ...(noList === undefined ? [] : [{ id: 'member-list', what: 'does not return its member list', fix: noList }]),
    ...(work === 'barred' ? [canary] : []),
  ];
};

const endpointProblems = (
  id: 'application' | 'memory',
  endpoint: { readonly port: number; readonly path: string } | null,
  probe: Probe<unknown> | null,
): readonly ProbeProblem[] => {
  if (endpoint === null || probe === null || probe.answer === 'ok') return [];
  const { port, path } = endpoint;
  if (probe.cause === 'connectTimeout')
    return [{ id: `${id}-port`, what: `gives no connection on ${id} port ${port}`, fix: port }];
  const answer = probe.answer === 'silent' ? 'no response in time' : probe.detail || probe.cause;
  const fix =
    probe.cause === 'refused'
      ? `set ${id}.port to the port that is listened on, ${REDEPLOY}`
      : `set ${id}.path to a page that answers at once with 2xx and without a login, check ${id === 'memory' ? 'memory.format' : 'application.https'}, ${REDEPLOY}`;
  return [{ id, what: `fails GET ${path} on port ${port} (${answer})`, fix }];
};
