/** The command line of `quorate init`. Each question has a flag, so that it can run without a terminal. */
import { type Command, Option } from 'commander';
import { followAwsCli } from '../../../config/settings.ts';
import type { Run } from '../../operate/action-commands.ts';
import { assertAccount, type GivenOptions } from '../../shared/target.ts';
import type { InitFlags } from './options.ts';

export const addInit = (program: Command, { terminal, setExit }: Run): void => {
  program
    .command('init')
    .description('discover your cluster, and write or extend its fleets file')
    .argument('[folder]', 'where to write; created if it is missing', '.')
    .option('--staging', 'set up a fleet to rehearse on, with mode act and the rehearsal tag')
    .addOption(
      new Option(
        '--standby',
        'add a standby group to the fleets file, and write its CloudFormation template',
      ).conflicts(['staging', 'aws']),
    )
    .option('--terraform', 'print Terraform for tags and security groups instead of changing them')
    .option('--yes', 'accept every proposal, including those to read a host and to set tags')
    .option('--no-aws', 'do not look up anything in AWS')
    .optionsGroup('Advanced (answers to the questions of init):')
    .option('--group <name>', "the cluster's Auto Scaling group")
    .addOption(
      new Option('--follow', 'select the group by tag, if each deployment replaces it').conflicts([
        'standby',
        'standbyGroup',
      ]),
    )
    .option('--read-host', 'run a read-only SSM command on one instance')
    .option('--no-read-host', 'run nothing on an instance')
    .option('--tag', 'set the tags that opt the fleet in')
    .option('--no-tag', 'only print how to set the tags')
    .option('--networks <blocks>', 'IPv4 blocks of the instances, separated by commas')
    .option('--service <unit>', 'systemd unit of the member, or none')
    .option('--member-port <port>', "Hazelcast's port")
    .option('--hazelcast <line>', "Hazelcast's version: 2.x, 3.x, 4.x or 5.x")
    .option('--cluster <name>', "Hazelcast's cluster name")
    .option('--health <endpoint>', "the application's health check, such as http:8080/health, or none")
    .option('--metrics <endpoint>', "the JVM's metrics, such as prometheus:8080/metrics, or none")
    .option('--subnets <ids>', 'two subnets for the probers, separated by a comma')
    .option('--security-group <id>', 'a security group for the probers, or "new" to have one created')
    .option('--nodes-security-group <id>', "the instances' security group; admits the probers if their group is new")
    .option(
      '--balancer-security-group <id>',
      "the load balancer's security group; admits the probers if their group is new",
    )
    .option('--permissions-boundary <arn>', "the permissions boundary for Quorate's IAM roles, or none")
    .option('--no-reserve-concurrency', 'reserve no Lambda concurrency, for a trial in an account with a low quota')
    .option('--email <addresses>', 'where to send notifications, separated by commas')
    .addOption(
      new Option(
        '--failover <how>',
        'when quorum is lost, tell pages you, and act fails over or rebuilds, except in shadow mode',
      ).choices(['tell', 'act']),
    )
    .addOption(
      new Option('--prefer <what>', 'data trusts no counted copy of the entries, and uses no short waits').choices([
        'mitigation',
        'data',
      ]),
    )
    .option('--standby-group <name>', 'name of the standby group')
    .option('--standby-cluster <name>', "Hazelcast's cluster name in the standby group")
    .option('--launch-template <id>', 'with --standby: its launch template (default: that of the active group)')
    .option('--listener <arn>', 'listener or rule that routes traffic to the active group')
    .option('--maps <names>', 'with a standby group and Hazelcast 4.x or 5.x: session maps, separated by commas')
    .action(async (folder: string, own: InitFlags) => {
      const options = { ...program.opts<GivenOptions>(), ...own };
      if (options.standby === true) {
        const { initStandby } = await import('./standby.ts');
        setExit(await initStandby(folder, options, terminal));
        return;
      }
      const { init } = await import('./init.ts');
      followAwsCli(options.profile, undefined, options.region);
      if (options.aws) await assertAccount(options);
      setExit(await init(folder, options, terminal));
    });
};
