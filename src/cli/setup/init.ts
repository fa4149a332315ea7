/** `quorate init [FOLDER]`: writes a team's own repository, with a first fleets file in it. AWS is asked first, a person for the rest. */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import type { Reading } from '../../core/observation.ts';
import { HOME } from '../../deploy/home.ts';
import { tellAnswer } from '../shared/answer.ts';
import { WrongUsage } from '../shared/options.ts';
import { withProgress } from '../shared/progress.ts';
import { EXIT, type Exit, type Session, type Terminal } from '../shared/terminal.ts';
import type { KnownAws, Surroundings } from './aws-groups.ts';
import { check } from './check.ts';
import { type Answers, firstFleet } from './first-fleet.ts';
import { writeRepository } from './repository.ts';

export interface InitOptions {
  /** `false`: nothing is asked of AWS. */
  readonly aws: boolean;
}

/** @throws WrongUsage where there is a fleets file, and in Quorate's own folder */
export const init = async (
  folder: string,
  options: InitOptions,
  terminal: Session,
): Promise<Exit> => {
  if (resolve(folder) === HOME) {
    throw new WrongUsage('this is where Quorate itself is: name a folder, as in ../our-quorate');
  }
  const fleets = join(folder, 'fleets.yml');
  if (existsSync(fleets)) throw new WrongUsage(`${fleets} is there already, and is left as it is`);
  const aws = options.aws ? await askAws(terminal) : null;
  const answers = await askPerson(aws, terminal);
  aws?.close();
  const example = readFileSync(join(HOME, 'fleets.example.yml'), 'utf8');
  mkdirSync(folder, { recursive: true });
  writeFileSync(fleets, firstFleet(example, answers));
  const written = [fleets, ...writeRepository(folder)];
  if (terminal.isJson === true) {
    tellAnswer({ ok: true, written }, terminal);
    return EXIT.fine;
  }
  for (const file of written) terminal.out(`wrote ${file}`);
  terminal.out('');
  const exit = check(fleets, terminal);
  terminal.out('');
  const isInstalled = existsSync(join(folder, 'node_modules/quorate'));
  const first =
    exit === EXIT.fine ? 'see that the names in fleets.yml are yours' : 'mend fleets.yml';
  terminal.out(
    `Next, in ${resolve(folder)}: ${isInstalled ? '' : 'npm install, '}${first}, tag the group, npx quorate deploy`,
  );
  terminal.out(`How to tag it, and what else AWS needs: ${join(HOME, 'docs/deploy.md')}`);
  return exit;
};

const askAws = async (terminal: Terminal): Promise<KnownAws | null> => {
  const { knownAws } = await import('./aws-groups.ts');
  const known: Reading<KnownAws> = await withProgress('AWS', knownAws(), terminal);
  if (!known.ok) {
    terminal.error(`AWS cannot be asked which groups there are: ${known.error}`);
    return null;
  }
  const groups = known.value.groups.map(({ name, instances }) => `${name} (${instances})`);
  terminal.error(
    `Auto Scaling groups in ${known.value.region}, with their instances: ${groups.join(', ') || 'none'}`,
  );
  return known.value;
};

/** What is asked, and what Enter means. */
type Question = readonly [question: string, standard: string];

const askPerson = async (aws: KnownAws | null, terminal: Session): Promise<Answers> => {
  const ask = async (...[question, standard]: Question): Promise<string> => {
    const shown = standard === '' ? '' : ` [${standard}]`;
    const answer = await terminal.ask?.(`${question}${shown}: `, terminal.signal);
    return answer === undefined || answer.trim() === '' ? standard : answer.trim();
  };
  const largest = aws?.groups.toSorted((a, b) => b.instances - a.instances)[0]?.name;
  const group = await ask('The Auto Scaling group of the cluster', largest ?? 'api-servers');
  const around = (await aws?.around(group)) ?? null;
  const fleet = await ask('A short name for it', 'api');
  const network = await ask(
    'The IPv4 blocks of its instances',
    around?.networks.join(', ') || '10.77.0.0/16',
  );
  const service = await ask('The systemd unit that runs the member', 'api-server.service');
  const version = await ask('The line of Hazelcast: 2.x, 3.x, 4.x or 5.x', '5.x');
  const cluster = await ask("Hazelcast's cluster name", 'dev');
  const standby = await ask(
    'A standby group to fail over to when quorum is lost, if there is one',
    '',
  );
  const side = standby === '' ? NO_SIDE : await askSide(ask, around);
  return {
    fleet,
    group,
    network,
    service,
    version,
    cluster,
    standby,
    ...side,
    application: around?.application ?? null,
    failover: await askFailover(ask, standby !== ''),
    account: aws?.account ?? '',
    ...(await askPlace(ask, aws, around)),
  };
};

type Ask = (...question: Question) => Promise<string>;

const NO_SIDE = { standbyCluster: '', listener: '', maps: '' };

const askSide = async (ask: Ask, around: Surroundings | null): Promise<typeof NO_SIDE> => ({
  standbyCluster: await ask("Hazelcast's cluster name there, another one", 'green'),
  listener: await ask(
    'The ARN of the listener that routes traffic to one of the groups',
    around?.listener ?? '',
  ),
  maps: await ask('Session maps to copy in a failover, separated by commas', ''),
});

const askFailover = async (ask: Ask, hasStandby: boolean): Promise<Answers['failover']> => {
  const way = hasStandby ? 'fail over' : 'rebuild the cluster in place';
  const begins = await ask(
    `When quorum is lost, may Quorate ${way} automatically? Otherwise it pages and waits for an operator`,
    hasStandby ? 'yes, recommended' : 'no',
  );
  return /^y/i.test(begins) ? 'act' : 'tell';
};

/** Where Quorate itself runs. */
const askPlace = async (
  ask: Ask,
  aws: KnownAws | null,
  around: Surroundings | null,
): Promise<Pick<Answers, 'region' | 'subnets' | 'securityGroup'>> => ({
  region: await ask('The AWS region', aws?.region ?? 'eu-central-1'),
  subnets: await ask(
    'Two subnets in different zones that reach the instances, for the probers',
    around?.subnets.join(', ') ?? '',
  ),
  securityGroup: await ask(
    'A security group for the probers, which the instances let in',
    around?.securityGroup ?? '',
  ),
});
