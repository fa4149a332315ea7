/** The questions about a standby group, which `init` and `init --standby` share. */
import { type GroupResources, groupAdmitting } from './aws-groups.ts';
import { readBalancerGroups, routingEntry } from './aws-routes.ts';
import type { Dialogue } from './dialogue.ts';
import type { DiscoveredMemberSettings } from './host.ts';
import { askSessionMaps } from './session-maps.ts';
import { orElse, requireAnswers } from './unread.ts';

export interface StandbyAnswers {
  readonly standby: { readonly group: string; readonly cluster: string };
  /** The ARN of the listener or rule. */
  readonly route: string;
  readonly routing: object;
  readonly maps: readonly string[];
  /** The maps that the user was shown, and has not chosen. */
  readonly discard: readonly string[];
}

interface StandbyQuestionContext {
  readonly around: GroupResources | null;
  readonly host: DiscoveredMemberSettings;
  readonly group: string;
  readonly cluster: string | undefined;
  /** The Hazelcast release line, which determines whether sessions can be copied. */
  readonly line: string;
}

export const askStandby = async (
  dialogue: Dialogue,
  { around, host, group, cluster, line }: StandbyQuestionContext,
): Promise<StandbyAnswers> => {
  const { ask, options, notes } = dialogue;
  const routes = around?.routes ?? [];
  const standbyCluster = await ask(
    options.standbyCluster,
    "Hazelcast's cluster name there, another one",
    cluster === undefined ? 'standby' : `${cluster}-standby`,
  );
  const route = await ask(
    options.listener,
    'The ARN of the listener or rule that routes traffic to the active group',
    routes[0]?.arn ?? '',
  );
  const canCopy = line !== '2.x' && line !== '3.x';
  const { maps, discard } = canCopy ? await askSessionMaps(dialogue, host.maps) : { maps: [], discard: [] };
  if (maps.length === 0) notes.push('no session map is copied: a failover logs all users out');
  const routing = routingEntry(route, routes);
  if ('userPools' in routing)
    notes.push(
      'routing.userPools lets the controller read the client secrets of those Cognito pools: a switch needs that',
    );
  return { standby: { group, cluster: standbyCluster }, route, routing, maps, discard };
};

/** @returns the load balancer's security group; empty if there is none or it is unknown */
export const askBalancerGroup = async (
  dialogue: Dialogue,
  around: GroupResources | null,
  arn: string,
): Promise<string> => {
  const route = around?.routes.find((each) => each.arn === arn);
  const propose = async (): Promise<string> => {
    if (around === null || route === undefined) return '';
    const ids = await readBalancerGroups(around.clients.retried.balancing, route);
    return await groupAdmitting(around.clients, ids, route.port);
  };
  const proposal = await orElse(propose(), '', requireAnswers(dialogue), ['balancerSecurityGroup']);
  return await dialogue.ask(
    dialogue.options.balancerSecurityGroup,
    "The load balancer's security group, which gets a rule for the probers",
    proposal,
    proposal === '' ? undefined : "load balancer's security group",
  );
};
