/** `init` finds the Cognito user pools on which a switch needs a permission, and doctor checks them. */
import { describe, expect, it } from 'vitest';
import type { TargetGroupSettings } from '../../../../src/aws/inventory/target-group-settings.ts';
import { readRoutes, routingEntry } from '../../../../src/cli/setup/init/aws-routes.ts';
import { checkFailover } from '../../../../src/doctor/capabilities/failover.ts';
import type { CheckContext } from '../../../../src/doctor/context.ts';
import { useWire } from '../../../support/aws/use-wire.ts';
import { BLUE, SETTINGS } from '../../../support/aws/wire-fleet.ts';
import { type WireAnswer, xml } from '../../../support/aws/wire-server.ts';
import {
  AUTHENTICATE,
  BLUE_GREEN_FLEET,
  blueGreenAnswers,
  cognitoXml,
  LISTENER,
  RULE,
  rulesXml,
  tagsXml,
  USER_POOL,
} from '../../../support/aws/wire-standby.ts';

const { clients, answer } = useWire(blueGreenAnswers);

const ADMIN_POOL = `${USER_POOL}2`;
const ADMIN_RULE = { arn: `${RULE}0`, priority: '5', actions: cognitoXml(ADMIN_POOL) };
/** This rule forwards to another application, so no failover changes it. */
const FOREIGN_RULE = { arn: `${RULE}1`, priority: '6', actions: cognitoXml(`${USER_POOL}3`), weights: { other: 1 } };
const JWT =
  '<member><Type>jwt-validation</Type><Order>1</Order><JwtValidationConfig><JwksEndpoint>https://id.example/k</JwksEndpoint><Issuer>https://id.example</Issuer></JwtValidationConfig></member>';

describe('init', () => {
  const entryFor = async (rules: WireAnswer): Promise<object> => {
    answer({ DescribeRules: rules });
    const targetGroups = [{ arn: BLUE, balancers: ['web'] }] as unknown as TargetGroupSettings[];
    return routingEntry(RULE, await readRoutes(clients().retried.balancing, targetGroups, AbortSignal.timeout(10_000)));
  };
  const entry = { rule: RULE, protocol: 'http', port: 80 };

  it('names the pool of every route to the group, once', async () => {
    const users = { priority: '7', actions: cognitoXml(USER_POOL) };
    expect(await entryFor(rulesXml(users, ADMIN_RULE, FOREIGN_RULE, { ...users, arn: `${RULE}2` }))).toEqual({
      ...entry,
      userPools: [USER_POOL, ADMIN_POOL],
    });
  });

  it.each([AUTHENTICATE, JWT])('names none for another kind of authentication (%#)', async (actions) => {
    expect(await entryFor(rulesXml({ priority: '7', actions }))).toEqual(entry);
  });
});

describe('doctor', () => {
  const checksWith = async (userPools: readonly string[], id: string) => {
    answer({
      DescribeRules: rulesXml({ actions: cognitoXml(USER_POOL) }, ADMIN_RULE, FOREIGN_RULE),
      DescribeTags: tagsXml({ [ADMIN_RULE.arn]: 'shop' }),
    });
    const routing = { kind: 'application', arn: LISTENER, port: 443, isSecure: true, userPools };
    const context = {
      fleet: { ...BLUE_GREEN_FLEET, routing, policy: { ...BLUE_GREEN_FLEET.policy, mode: 'act' } },
      settings: SETTINGS,
      clients: clients(),
      own: { region: 'eu-central-1', actingRoles: ['role/schedule'] },
      deps: { clock: { nowMs: () => 1 }, store: {} },
      side: 'blue',
      group: { name: 'shop', arn: 'shop', targetGroups: [], instances: [], description: {} },
      inventory: { desired: 3 },
      members: [],
      row: {},
      exercise: async () => await Promise.resolve([]),
      signal: AbortSignal.timeout(10_000),
    };
    return (await checkFailover(context as unknown as CheckContext)).filter((check) => check.id === id);
  };

  it.each([
    [[], [USER_POOL, ADMIN_POOL]],
    [[USER_POOL], [ADMIN_POOL]],
    [[USER_POOL, ADMIN_POOL], []],
  ])('fails for each pool of a switched rule that is not named (%#)', async (named, missing) => {
    expect(await checksWith(named, 'user-pool')).toMatchObject(
      missing.map((arn) => ({
        status: 'failed',
        detail: expect.stringMatching(`${arn}$`),
        fix: expect.stringContaining('routing.userPools'),
      })),
    );
  });

  it('fails if the permissions boundary denies the permission on a named pool', async () => {
    const denied =
      '<member><EvalActionName>cognito-idp:DescribeUserPoolClient</EvalActionName><EvalDecision>implicitDeny</EvalDecision><PermissionsBoundaryDecisionDetail><AllowedByPermissionsBoundary>false</AllowedByPermissionsBoundary></PermissionsBoundaryDecisionDetail></member>';
    answer({
      DescribeTargetGroups: xml('DescribeTargetGroups', ''),
      SimulatePrincipalPolicy: (input) => {
        const isPool =
          input['ActionNames.member.1'] === 'cognito-idp:DescribeUserPoolClient' &&
          input['ResourceArns.member.1'] === USER_POOL;
        return xml('SimulatePrincipalPolicy', `<EvaluationResults>${isPool ? denied : ''}</EvaluationResults>`);
      },
    });
    expect(await checksWith([USER_POOL], 'permissions')).toMatchObject([
      { status: 'failed', fix: 'allow cognito-idp:DescribeUserPoolClient in the permissions boundary' },
    ]);
  });
});
