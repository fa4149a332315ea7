/** The first fleets file of a repository: the example, each line explained, with what was answered in it. */
import { type Document, isMap, isScalar, parseDocument } from 'yaml';

/** As typed; empty where nothing was. */
export interface Answers {
  readonly fleet: string;
  readonly group: string;
  /** IPv4 blocks, with commas between them. */
  readonly network: string;
  readonly service: string;
  readonly version: string;
  readonly cluster: string;
  /** The group to move to when the majority is lost. What follows is only asked where there is one. */
  readonly standby: string;
  readonly standbyCluster: string;
  readonly listener: string;
  readonly maps: string;
  /** What the load balancer checks; `null`: not known. */
  readonly application: { readonly port: number; readonly path: string } | null;
  /** Whether a failover begins by itself. */
  readonly failover: 'tell' | 'act';
  /** Of Quorate itself. Empty: the example's placeholders stay, which deploying refuses. */
  readonly region: string;
  /** As AWS has it: nobody is asked. */
  readonly account: string;
  readonly subnets: string;
  readonly securityGroup: string;
}

const SCHEMA = './node_modules/quorate/docs/fleets.schema.json';

export const firstFleet = (example: string, answers: Answers): string => {
  const document = parseDocument(example);
  const set = (path: readonly string[], value: unknown): void =>
    document.setIn(['fleets', 'api', ...path], value);
  set(['group'], answers.group);
  set(['networks'], listOf(document, answers.network));
  set(['member', 'service'], answers.service);
  set(['member', 'version'], answers.version);
  set(['member', 'cluster'], answers.cluster);
  // The health check that hangs on every member is no sign of life of the application.
  if (answers.application !== null && !answers.application.path.startsWith('/hazelcast/')) {
    set(['application', 'port'], answers.application.port);
    set(['application', 'path'], answers.application.path);
  }
  for (const field of sideFields(answers)) explain(document, ['fleets', 'api'], field);
  if (answers.account !== '') explain(document, ['deploy'], accountField(answers.account));
  document.setIn(['deploy', 'region'], answers.region);
  if (answers.subnets !== '') {
    document.setIn(['deploy', 'subnets'], listOf(document, answers.subnets));
  }
  if (answers.securityGroup !== '') {
    document.setIn(['deploy', 'securityGroup'], answers.securityGroup);
  }
  const fleets = document.get('fleets');
  const key = isMap(fleets) ? fleets.items[0]?.key : null;
  if (isScalar(key)) key.value = answers.fleet;
  return document
    .toString({ lineWidth: 0 })
    .replaceAll(/\[ (.*) \]/g, '[$1]')
    .replace(/(\$schema=).*/, `$1${SCHEMA}`)
    .replace(/^(# What Quorate watches\.).*/m, '$1 After each change: npx quorate check')
    .replaceAll('quorate:fleet=api', `quorate:fleet=${answers.fleet}`);
};

const namesIn = (text: string): readonly string[] =>
  text.split(/[\s,]+/).filter((name) => name !== '');

/** On one line, as in the example. */
const listOf = (document: Document, text: string) =>
  document.createNode([...namesIn(text)], { flow: true });

type Field = readonly [name: string, value: unknown, why: string];

const accountField = (account: string): Field => [
  'account',
  account,
  'With credentials of another account nothing is deployed.',
];

const sideFields = (answers: Answers): readonly Field[] => {
  const { standby, standbyCluster, listener, maps, failover } = answers;
  const begins: Field = [
    'failover',
    failover,
    'When quorum is lost. act: the failover starts automatically. tell: Quorate pages and waits for an operator.',
  ];
  if (standby === '') return [begins];
  const names = namesIn(maps);
  const sessions: Field = ['sessions', { maps: names }, 'Maps that are copied to the new cluster.'];
  return [
    begins,
    [
      'standby',
      { group: standby, cluster: standbyCluster },
      'The failover target: an empty group whose members use a different cluster name.',
    ],
    ['routing', { listener }, 'The listener that leads users to one of the two groups.'],
    ...(names.length === 0 ? [] : [sessions]),
  ];
};

/** Adds a field below the others, with its comment above it. */
const explain = (document: Document, path: readonly string[], [name, value, why]: Field): void => {
  const block = document.getIn(path);
  if (!isMap(block)) throw new Error(`the example has no ${path.join('.')}`);
  const pair = document.createPair(name, value);
  if (isScalar(pair.key)) pair.key.commentBefore = ` ${why}`;
  if (isMap(pair.value)) pair.value.flow = true;
  block.add(pair);
};
