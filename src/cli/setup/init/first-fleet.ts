/** Generates a repository's first fleets file: the commented example, filled in with the answers. */
import { type Document, isMap, isScalar, parseDocument } from 'yaml';
import { addField, type Field, inline, standbyFields, textOf } from './fleets-document.ts';
import { type Answers, NEW } from './questions.ts';
import { memoryFields } from './size.ts';

const SCHEMA = './node_modules/quorate/docs/fleets.schema.json';
const FLEET = ['fleets', 'api'];

/** @param managesSecurityGroups whether the stack may create a security group and rules */
export const firstFleet = (example: string, answers: Answers, managesSecurityGroups: boolean): string => {
  const document = parseDocument(example);
  const { fleet, mode, group, networks, member, application, memory, side, ingress } = answers;
  for (const [name, value] of Object.entries({ mode, group, networks, member, application })) {
    if (value === null) document.deleteIn([...FLEET, name]);
    else document.setIn([...FLEET, name], inline(document, value));
  }
  const createsGroup = managesSecurityGroups && answers.securityGroup === NEW;
  const added: readonly Field[] = [
    ['memory', memory, 'JVM memory metrics.'],
    [
      'ingress',
      createsGroup ? ingress : null,
      'Security groups to which the stack adds rules for the probers; npx --no-install quorate check lists them.',
    ],
    [
      'failover',
      answers.failover,
      'When quorum is lost. act: the failover starts automatically. tell: Quorate pages and waits for an operator.',
    ],
    [
      'prefer',
      answers.prefer,
      'data: trust no counted copy of the entries, and use no short waits. mitigation, the default: use both.',
    ],
    ...(side === null ? [] : standbyFields(side)),
  ];
  for (const field of added) if (field[1] !== null) addField(document, FLEET, field);
  setDeploySettings(document, answers, createsGroup);
  const fleets = document.get('fleets');
  const key = isMap(fleets) ? fleets.items[0]?.key : null;
  if (isScalar(key)) key.value = fleet;
  const text = textOf(document)
    .replace(/(\$schema=).*/, `$1${SCHEMA}`)
    .replace(/^(# What Quorate watches\.).*/m, '$1 After each change: npx --no-install quorate check')
    .replaceAll('quorate:fleet=api', `quorate:fleet=${fleet}`);
  return memory === null ? text : text.replace(/^ +# JVM memory metrics \(.*\n +# memory:.*\n/m, '');
};

const setDeploySettings = (document: Document, answers: Answers, createsGroup: boolean): void => {
  const { region, stage, subnets, securityGroup, vpc, account, email, permissionsBoundary } = answers;
  const set = (name: string, value: unknown): void => document.setIn(['deploy', name], inline(document, value));
  const add = (...field: Field): void => addField(document, ['deploy'], field);
  set('region', region);
  set('stage', stage);
  if (subnets.length > 0) set('subnets', subnets);
  if (createsGroup) {
    document.deleteIn(['deploy', 'securityGroup']);
    add('vpc', vpc, "The stack creates the probers' security group in this VPC.");
  } else if (securityGroup !== '' && securityGroup !== NEW) set('securityGroup', securityGroup);
  if (account !== '') {
    add('account', account, 'With credentials of another account nothing is deployed.');
  }
  if (permissionsBoundary !== '')
    add('permissionsBoundary', permissionsBoundary, 'Every IAM role of the stack has it.');
  if (!answers.reserveConcurrency)
    add('reserveConcurrency', false, 'For a trial only: other functions can throttle Quorate.');
  if (email.length > 0) add('email', email, 'Each address must confirm its subscription once.');
  for (const field of memoryFields(answers.size)) add(...field);
};
