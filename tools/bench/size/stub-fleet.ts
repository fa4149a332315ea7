/** A fleet of any size, in which one member can hang: the probers' replies, and those of AWS. Times are virtual. */
import * as v from 'valibot';
import type { ProbeRequest } from '../../../src/controller/ports.ts';
import type { ProbeResponses } from '../../../src/prober/evaluate/responses.ts';
import { probeResultsOf } from '../../../src/prober/evaluate/results.ts';
import { packedReply } from '../../../src/prober/protocol-results.ts';
import {
  agentsJson,
  FLEET,
  groupXml,
  healthXml,
  instancesXml,
  willingAnswers,
} from '../../../test/support/aws/wire-fleet.ts';
import { ec2Xml, json, type WireAnswer, type WireCall, xmlError } from '../../../test/support/aws/wire-server.ts';
import { hung, killed, NO_ANSWER, works } from '../../../test/support/core/observations.ts';
import { describedXml, type Member, membersOf, statusesXml } from './inventory.ts';

/** From sending a kill until the process has ended, and until SSM reports a command's result. */
const KILL_MS = 2_000;
const RESULT_MS = 3_000;

const AgentsInput = v.object({ Filters: v.tuple([v.object({ Values: v.array(v.string()) })]) });
const CommandInput = v.object({ DocumentName: v.string(), InstanceIds: v.array(v.string()) });
const MetricsInput = v.object({ MetricDataQueries: v.array(v.object({ Id: v.string() })) });

const upTo = (max: number): number => Math.round(Math.random() * max);

export class StubFleet {
  /** The member hangs just after its first probe from this time on, so that the hang is noticed as late as possible. */
  hangFromMs = Infinity;
  hungAtMs = Infinity;
  killSentAtMs = Infinity;
  #drainedAtMs = Infinity;
  readonly #members: readonly Member[];
  readonly #victim: string;
  readonly #fixed: Readonly<Record<string, WireAnswer>>;
  readonly #commands: (v.InferOutput<typeof CommandInput> & { readonly atMs: number })[] = [];

  constructor(count: number) {
    this.#members = membersOf(count);
    const ids = this.#members.map(({ instanceId }) => instanceId);
    this.#victim = ids[2] ?? '';
    this.#fixed = {
      ...willingAnswers(),
      DescribeAutoScalingGroups: groupXml({ ids, desired: count }),
      DescribeInstances: instancesXml(this.#members.map((each) => describedXml(each, FLEET.name, FLEET.group))),
      GetCommandInvocation: json({ Status: 'Success', StandardOutputContent: '' }),
      PutEvents: json({}),
      PutMetricData: json({}),
    };
  }

  answer({ action, input }: WireCall, nowMs: number): WireAnswer {
    switch (action) {
      case 'DescribeInstanceStatus': {
        const asked = new Set(Object.values(input));
        return ec2Xml(action, statusesXml(this.#members.filter(({ instanceId }) => asked.has(instanceId))));
      }
      case 'DescribeTargetHealth': {
        const healthy = Object.fromEntries(this.#members.map(({ instanceId }) => [instanceId, 'healthy']));
        return healthXml({ ...healthy, ...(nowMs > this.#drainedAtMs && { [this.#victim]: 'draining' }) });
      }
      case 'DescribeInstanceInformation':
        return agentsJson(
          Object.fromEntries(v.parse(AgentsInput, input).Filters[0].Values.map((id) => [id, 'Online'])),
        );
      case 'GetMetricData': {
        const queries = v.parse(MetricsInput, input).MetricDataQueries;
        return json({ MetricDataResults: queries.map(({ Id }) => ({ Id, StatusCode: 'Complete', Values: [] })) });
      }
      case 'SendCommand': {
        const command = { ...v.parse(CommandInput, input), atMs: nowMs };
        if (command.DocumentName.endsWith('kill-member')) this.killSentAtMs = Math.min(this.killSentAtMs, nowMs);
        return json({ Command: { CommandId: `${this.#commands.push(command) - 1}` } });
      }
      case 'ListCommandInvocations':
        return this.#results(Number(input['CommandId']), nowMs);
      default:
        if (action === 'DeregisterTargets') this.#drainedAtMs = Math.min(this.#drainedAtMs, nowMs);
        return this.#fixed[action] ?? xmlError('InvalidAction', action);
    }
  }

  #results(commandId: number, nowMs: number): WireAnswer {
    const { InstanceIds = [], DocumentName = '', atMs = 0 } = this.#commands[commandId] ?? {};
    const Status = nowMs > atMs + RESULT_MS ? 'Success' : 'InProgress';
    const CommandPlugins = [{ Output: DocumentName.endsWith('ask-host') ? 'running' : 'done', ResponseCode: 0 }];
    return json({ CommandInvocations: InstanceIds.map((InstanceId) => ({ InstanceId, Status, CommandPlugins })) });
  }

  /** The reply is made by the prober's own evaluation. A round takes 60 ms plus 4 ms a member, or its deadline. */
  probe({ nodes, known, questions, probeDeadlineMs }: ProbeRequest, nowMs: number): { reply: object; tookMs: number } {
    const isKilled = nowMs > this.killSentAtMs + KILL_MS;
    const isHung = nowMs > this.hungAtMs && !isKilled;
    const members = this.#members
      .filter(({ instanceId }) => !isKilled || instanceId !== this.#victim)
      .map(({ address, uuid }) => ({ address, uuid }));
    const safe = isHung ? NO_ANSWER : ({ answer: 'ok', value: true, tookMs: 2 } as const);
    const responsesOf = (id: string): ProbeResponses => {
      if (id === this.#victim && (isKilled || isHung)) return isKilled ? killed : hung;
      return {
        ...works(),
        view: { answer: 'ok', value: { members }, tookMs: upTo(9) },
        canary: { answer: 'ok', partition: upTo(270), tookMs: upTo(9) },
        memory: known?.[id]?.skipsMetrics === true ? null : memoryNow(),
        safe: questions.safety ? safe : null,
      };
    };
    const sights = Object.fromEntries(nodes.map(({ instanceId }) => [instanceId, responsesOf(instanceId)]));
    const crossings = questions.crossings.map(({ via, to }) => {
      const isSilent = isHung && [via.instanceId, to.instanceId].includes(this.#victim);
      return { via: via.instanceId, to: to.instanceId, answer: isSilent ? 'silent' : 'ok' } as const;
    });
    const rest = { sighted: true, crossings, refused: [] };
    const hasVictim = this.#victim in sights;
    const tookMs = isHung && hasVictim ? 40 + probeDeadlineMs : 60 + 4 * nodes.length;
    if (hasVictim && nowMs > this.hangFromMs) this.hungAtMs = Math.min(this.hungAtMs, nowMs + tookMs);
    const reply = packedReply({ ...rest, findings: probeResultsOf(sights, known ?? {}) });
    return { reply, tookMs };
  }
}

const memoryNow = (): ProbeResponses['memory'] => ({
  answer: 'ok',
  tookMs: upTo(9),
  value: {
    metaspace: { usedBytes: 1e8 + upTo(1e4), maxBytes: 4e8 },
    heapAfterGc: { usedBytes: 1e9 + upTo(1e8), maxBytes: 4e9 },
  },
});
