import { expect, it } from 'vitest';
import { balancersOf, networksOf } from '../../../src/prober/networks.ts';
import { FLEET } from '../../support/aws/wire-fleet.ts';

const fleet = { ...FLEET, networks: ['10.0.16.0/20', '198.18.0.0/16'] };

it.each([
  ['a node of the fleet', '10.0.17.4', true, true],
  ['a load balancer in public subnets before private nodes', '10.0.1.31', false, true],
  ['a VPC with a block that is not private, which the fleets file names', '198.18.3.4', true, true],
  ['the same where it does not', '198.19.3.4', false, false],
  ['this host', '127.0.0.1', false, false],
  ['the instance metadata service', '169.254.169.254', false, false],
  ['no IPv4 address', '10.0.17', false, false],
])('%s', (_, address, isNode, isBalancer) => {
  expect([networksOf(fleet)(address), balancersOf(fleet)(address)]).toEqual([isNode, isBalancer]);
});
