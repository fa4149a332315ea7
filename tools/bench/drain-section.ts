/** Single runs of the lab that `npm run bench` does not repeat. Each row has its command. */
export const DRAIN_SECTION: readonly string[] = `## Drain and restart

Measured on 2026-12-27 at commit 3d023e9d, on 2 cores. **Each figure is one run**, so a difference of a few dozen requests is noise.
The comparison above was measured without the early drain and the restart. No run below lost or resurrected a session that had a live copy.

Failed requests in the 25 s after the fault: \`npm run lab -- SCENARIO --tuned --elb --watch 25\`, with \`--controller aws-only\` for tuning alone, or with \`--profile\`.

| Scenario | Tuned | Profile | With Quorate | Ratio | Goal | Met |
| --- | --- | --- | --- | --- | --- | --- |
| \`hung-member\` | 287 | \`fast\` | 67 | 0.23 | 0.33 | yes |
| \`hung-member --production\` | 515 | \`fast\` | 177 | 0.34 | 0.7 | yes |
| \`host-vanishes\` | 366 | \`fast\` | 151 | 0.41 | 0.5 | yes, but not against the median of 280 above |
| \`hung-member\` | 287 | \`balanced\` | 262 | 0.91 | under 1 | within the noise |
| \`host-vanishes\` | 366 | \`balanced\` | 239 | 0.65 | under 1 | yes |

| \`npm run lab --\` | Measured | Goal | Met |
| --- | --- | --- | --- |
| \`real-gc --profile fast\` | The host spared the member in a collection of 6.8 s | No kill | yes |
| \`short-pauses --profile fast\` | The host spared the member in six pauses of 2.5 s | No kill | yes |
| \`hung-member --heartbeat 60 --elb --production\` | Three members serve after 39.7 s | 40 s | barely |
| \`total-loss-restart --heartbeat 60 --elb --production\` | Requests succeed after 31.3 s | The application's start (15 s) + 12 s | **no** |
| \`host-vanishes --controller aws-only --tuned --elb --watch 25 --icmp\` | The peers drop the member after 2.7 s instead of 10.7 s; 213 failed requests instead of 366 | | |

- **Total loss** misses by 4 s. Detecting the crash and asking the hosts took 5.2 s, and SSM 1.5 s more. Three JVMs that share two cores then needed another 9.6 s, beyond the application's 15 s, to form a cluster.
- **The hang with \`--production\`** broke a rule of the users' judge: the first message came 2 s late.
- **With the ICMP detector**, requests still failed for 11.9 s, until the load balancer's health check had failed.
- **The health check** is every 5 s with a threshold of 2 in all runs. No other was measured.
- **With \`balanced\` and a heartbeat timeout of 10 s**, the vanished host was registered again for 10 s at the moment its peers dropped it. Its target stayed unhealthy. It had not been evicted when the run ended.`.split(
  '\n',
);
