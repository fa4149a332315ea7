/**
 * A switch sends a rule's sign-in action again. For Cognito, AWS then requires a permission on the user pool. The mock
 * load balancer grants what the packaged controller role has.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { createRouter } from '../../../src/aws/routing/router.ts';
import { readFleets } from '../../../src/config/read-fleets.ts';
import { useWire } from '../../support/aws/use-wire.ts';
import { FLEET } from '../../support/aws/wire-fleet.ts';
import { xml, xmlError } from '../../support/aws/wire-server.ts';
import { blueGreenAnswers, cognitoXml, LISTENER, rulesXml, USER_POOL } from '../../support/aws/wire-standby.ts';
import { Template, templateInto } from '../../support/package/template.ts';

const ACTION = 'cognito-idp:DescribeUserPoolClient';
const SHADOW_POOL = `${USER_POOL}2`;
const FLEETS = `fleets:
  shop:
    mode: act
    group: ${FLEET.group}
    networks: [10.77.0.0/16]
    member: { service: api.service, cluster: blue }
    application: { port: 8080, path: /health }
    standby: { group: shop-green, cluster: green }
    routing: { listener: "${LISTENER}", protocol: https, userPools: ["${USER_POOL}"] }
  trial:
    mode: shadow
    group: trial
    networks: [10.77.0.0/16]
    member: { service: api.service, cluster: blue }
    application: { port: 8080, path: /health }
    standby: { group: trial-green, cluster: green }
    routing: { listener: "${LISTENER}0", protocol: https, userPools: ["${SHADOW_POOL}"] }
`;

const { clients, answer, inputsOf } = useWire(blueGreenAnswers);
const folder = mkdtempSync(join(tmpdir(), 'quorate-sign-in-'));
let template: Template;

beforeAll(() => {
  const fleets = join(folder, 'fleets.yml');
  writeFileSync(fleets, FLEETS);
  const { exit, output } = templateInto(join(folder, 'out'), fleets);
  if (exit !== 0) throw new Error(`packaging failed:\n${output}`);
  template = new Template(join(folder, 'out'));
});
afterAll(() => rmSync(folder, { recursive: true }));

const poolsOf = (role: string): readonly unknown[] =>
  template
    .statementsOf(role)
    .filter(({ Effect, Action }) => Effect === 'Allow' && [Action].flat().includes(ACTION))
    .flatMap(({ Resource }) => Resource);

it('grants only the controller the permission, and only on the pools of fleets in act mode', () => {
  const roles = Object.keys(template.resources).filter((id) => template.resources[id]?.Type === 'AWS::IAM::Role');
  const granted = roles.map((role) => [role, poolsOf(role)] as const).filter(([, pools]) => pools.length > 0);
  expect(Object.fromEntries(granted)).toEqual({
    ScheduleRole: [USER_POOL],
    AlarmRole: [USER_POOL],
    CommandRole: [USER_POOL],
  });
});

it.each([
  [USER_POOL, 'done'],
  [SHADOW_POOL, 'failed'],
])('keeps the sign-in with %s in a switch, which is %s', async (pool, outcome) => {
  const sentPool = 'DefaultActions.member.1.AuthenticateCognitoConfig.UserPoolArn';
  answer({
    DescribeRules: rulesXml({ actions: cognitoXml(pool) }),
    ModifyListener: (input) =>
      poolsOf('ScheduleRole').includes(input[sentPool])
        ? xml('ModifyListener', '')
        : xmlError('AccessDenied', `not authorized to perform: ${ACTION}`, 403),
  });
  const [fleet] = readFleets(FLEETS, 'fleets.yml');
  const router = createRouter({ fleet: fleet!, clients: clients(), clock: { nowMs: () => 1 } });

  expect(await router!.switchTo('green', AbortSignal.timeout(10_000))).toMatchObject({ outcome });
  expect(inputsOf('ModifyListener')).toMatchObject([{ [sentPool]: pool }]);
});
