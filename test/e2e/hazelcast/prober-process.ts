/** Runs one round for each line on standard input, and prints the canary results. Arguments: release, members. */
import { createInterface } from 'node:readline';
import type { InstanceRef } from '../../../src/core/model/observed/identity.ts';
import { canaryOf, createClusterProber } from './prober.ts';
import { RELEASES } from './releases.ts';

const [, , version, members = '[]'] = process.argv;
const release = RELEASES.find((each) => each.version === version);
if (release === undefined) throw new Error(`no release ${version}`);
const prober = createClusterProber(release);
const targets = JSON.parse(members) as readonly InstanceRef[];

for await (const _ of createInterface({ input: process.stdin })) {
  const seen = await prober.see(targets);
  console.log(targets.map((target) => canaryOf(seen, target)).join());
}
