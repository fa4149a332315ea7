import { afterEach, describe, expect, it } from 'vitest';
import type { Memory, Probe } from '../../../src/core/model/observed/probes.ts';
import { readGauge } from '../../../src/prober/memory/actuator.ts';
import { readJolokia } from '../../../src/prober/memory/jolokia.ts';
import { probeMemory } from '../../../src/prober/memory/memory.ts';
import { readPrometheus } from '../../../src/prober/memory/prometheus.ts';
import { type ConnectionHandler, drips, MockMembers, respondsWith } from '../../support/members/members.ts';

const mockMembers = new MockMembers();
afterEach(async () => {
  await mockMembers.stop();
});

const pools = (metaspace: Memory['metaspace'], heapAfterGc: Memory['heapAfterGc'] = null) => ({
  answer: 'ok',
  value: { metaspace, heapAfterGc },
});
const pool = (usedBytes: number, maxBytes: number | null = null) => ({ usedBytes, maxBytes });
/** A JVM memory pool before its first garbage collection. */
const uncollected = (usedBytes: number) => ({ ...pool(usedBytes), hasGarbage: true }) as const;

const withG1 = (read: ReturnType<typeof pools>, g1Old: ReturnType<typeof pool>) => ({
  ...read,
  value: { ...read.value, g1Old },
});

describe('a page in Prometheus text format', () => {
  it.each<[string, string, ReturnType<typeof pools>]>([
    [
      'of Micrometer',
      `# HELP jvm_memory_used_bytes The amount of used memory
# TYPE jvm_memory_used_bytes gauge
jvm_memory_used_bytes{area="nonheap",id="CodeCache"} 1.1E7
jvm_memory_used_bytes{area="nonheap",id="Metaspace"} 5.5705112E7
jvm_memory_max_bytes{area="nonheap",id="Metaspace"} 6.7108864E7
jvm_memory_used_bytes{area="heap",id="PS Old Gen"} 9.0E7
jvm_memory_max_bytes{area="heap",id="PS Old Gen"} 1.6777216E8
jvm_gc_live_data_size_bytes 4.2E7
jvm_gc_max_data_size_bytes 1.6777216E8
`,
      pools(pool(55_705_112, 67_108_864), pool(42_000_000, 167_772_160)),
    ],
    [
      'of Micrometer about G1, whose live data have garbage in them',
      `jvm_memory_used_bytes{area="heap",id="G1 Old Gen"} 90
jvm_memory_max_bytes{area="heap",id="G1 Old Gen"} 100
jvm_gc_live_data_size_bytes 80
jvm_gc_max_data_size_bytes 100
`,
      withG1(pools(null, { ...uncollected(90), maxBytes: 100 }), pool(90, 100)),
    ],
    ...(
      [
        ['Micrometer', 'loaded_classes', 'unloaded_classes_total'],
        ['the JMX exporter', 'currently_loaded', 'unloaded_total'],
      ] as const
    ).flatMap(([source, loaded, unloaded]) =>
      [
        { dropped: 150, expected: pool(50) },
        { dropped: 4_000, expected: uncollected(50) },
      ].map(({ dropped, expected }): [string, string, ReturnType<typeof pools>] => [
        `of ${source} about a member that has dropped ${dropped} classes`,
        `jvm_classes_${loaded} 15000.0\njvm_classes_${unloaded} ${dropped}.0\njvm_memory_used_bytes{id="Metaspace"} 50`,
        pools(expected),
      ]),
    ),
    [
      'of Micrometer before its first collection, with a comma too many, and no limit',
      `jvm_gc_live_data_size_bytes 0.0
jvm_memory_max_bytes{area="nonheap",id="Metaspace",} -1.0
jvm_memory_used_bytes{area="nonheap",id="Metaspace",} 4.5481984E7
jvm_memory_used_bytes{area="heap",id="PS Old Gen",} 1.0E8
`,
      pools(pool(45_481_984), uncollected(100_000_000)),
    ],
    [
      'of the JMX exporter before 1.0',
      `jvm_memory_bytes_used{area="heap",} 9.9E9
jvm_memory_bytes_used{area="nonheap",} 9.9E9
jvm_memory_pool_bytes_used{pool="Metaspace",} 1.2345678E7
jvm_memory_pool_bytes_max{pool="Metaspace",} 6.4E7
jvm_memory_pool_bytes_used{pool="Tenured Gen",} 7.0E7
jvm_memory_pool_bytes_max{pool="Tenured Gen",} 1.0E8
jvm_memory_pool_collection_used_bytes{pool="Tenured Gen",} 3.0E7
`,
      pools(pool(12_345_678, 64_000_000), pool(30_000_000, 100_000_000)),
    ],
    [
      'of the JMX exporter since 1.0, whose totals are called as Micrometer calls its pools',
      `jvm_memory_used_bytes{area="heap"} 9.9E9
jvm_memory_used_bytes{area="nonheap"} 9.9E9
jvm_memory_pool_used_bytes{pool="Metaspace"} 12345678
jvm_memory_pool_max_bytes{pool="Metaspace"} -1
jvm_memory_pool_used_bytes{pool="ZHeap"} 50
jvm_memory_pool_collection_used_bytes{pool="ZHeap"} 0
`,
      pools(pool(12_345_678), uncollected(50)),
    ],
    [
      'of the PermGen that it had in the incident, Windows line ends and times',
      'jvm_memory_pool_bytes_used{pool="CMS Perm Gen",} 8.0E7 1395066363000\r\njvm_memory_pool_bytes_max{pool="CMS Perm Gen",} 8.388608E7\r\n',
      pools(pool(80_000_000, 83_886_080)),
    ],
    [
      'with quotes, braces and backslashes in other labels',
      String.raw`http{path="/a\"} \\ {b}",id="x"} 7
jvm_memory_used_bytes{area="non\"heap}",id="Metaspace"} 5
`,
      pools(pool(5)),
    ],
    [
      'that tells of the heap only',
      'jvm_memory_used_bytes{area="heap",id="Shenandoah"} 5',
      pools(null, uncollected(5)),
    ],
  ])('%s is parsed', (_, page, expected) => {
    expect(readPrometheus(page)).toEqual(expected);
  });

  it.each(['Perm Gen', 'PS Perm Gen', 'G1 Perm Gen', 'CMS Perm Gen', 'Metaspace'])(
    'reads class metadata usage from the pool %s',
    (name) => {
      const page = `jvm_memory_used_bytes{area="nonheap",id="${name}"} 5`;
      expect(readPrometheus(page)).toEqual(pools(pool(5)));
    },
  );

  it.each(['NaN', '+Inf', '-Inf', '-5', 'many', '', '1e400', '0x'])('with the value %s yields no amount', (amount) => {
    const page = `jvm_memory_used_bytes{id="Metaspace"} ${amount}\njvm_memory_used_bytes{id="ZHeap"} 5`;
    expect(readPrometheus(page)).toEqual(pools(null, uncollected(5)));
  });

  it.each([
    ['nothing', ''],
    ['another page', '<html><body>login</body></html>'],
    ['metrics of something else', 'node_memory_MemFree_bytes 5\n# TYPE x gauge\n'],
    ['totals alone', 'jvm_memory_bytes_used{area="nonheap",} 5\njvm_memory_used_bytes{area="heap"} 5'],
    ['half a line', 'jvm_memory_used_bytes{area="nonheap",id="Metaspace'],
    ['a way into the prototype', '__proto__{id="Metaspace"} 5\nconstructor{id="Metaspace"} 5'],
  ])('that is %s is garbage', (_, page) => {
    expect(readPrometheus(page)).toMatchObject({ answer: 'wrong', cause: 'garbage' });
  });

  it('is parsed quickly even if it is pathological', () => {
    const page = `jvm_memory_used_bytes{${'a="\\\\",'.repeat(100_000)}`;
    expect(readPrometheus(page)).toMatchObject({ answer: 'wrong' });
  });
});

describe('a Jolokia response', () => {
  const answer = (value: unknown, status = 200): string =>
    JSON.stringify({ request: { type: 'read' }, value, timestamp: 1, status });
  const bean = (name: string) => `java.lang:name=${name},type=MemoryPool`;

  it('yields all pools, including those without collection usage', () => {
    const body = answer({
      [bean('Metaspace')]: { Usage: { used: 5, max: -1, init: 0 }, CollectionUsage: null },
      'java.lang:type=MemoryPool,name=G1 Old Gen': {
        Usage: { used: 90, max: 100 },
        CollectionUsage: { used: 40, max: 100 },
      },
    });
    expect(readJolokia(body)).toEqual(withG1(pools(pool(5), pool(40, 100)), pool(90, 100)));
  });

  it('with an error in the body is a failure despite HTTP status 200', () => {
    const body = JSON.stringify({ error_type: 'x', error: 'no such bean', status: 404 });
    expect(readJolokia(body)).toMatchObject({ cause: 'status', detail: 'Jolokia says 404' });
  });

  it.each([
    ['nothing', ''],
    ['no JSON', '<html>'],
    ['no pools', answer({})],
    ['pools that are numbers', answer({ [bean('Metaspace')]: 5 })],
    ['another attribute', answer({ used: 5 })],
  ])('that is %s is garbage', (_, body) => {
    expect(readJolokia(body)).toMatchObject({ answer: 'wrong', cause: 'garbage' });
  });
});

describe('an Actuator gauge', () => {
  const gauge = (value: unknown, statistic = 'VALUE'): string =>
    JSON.stringify({ name: 'jvm.memory.used', measurements: [{ statistic, value }] });

  it.each([
    ['an amount', gauge(1.2e8), 120_000_000],
    ['an amount in the words of its first versions', gauge(5, 'Value'), 5],
    ['no limit', gauge(-1), null],
  ])('is parsed when it has %s', (_, body, expected) => {
    expect(readGauge(body)).toEqual({ answer: 'ok', value: expected });
  });

  it.each(['', '{}', gauge('5'), gauge(5, 'TOTAL'), '{"measurements":[]}'])('is rejected when it is %s', (body) => {
    expect(readGauge(body)).toMatchObject({ answer: 'wrong', cause: 'garbage' });
  });
});

describe('the memory probe', () => {
  const LONG_DEADLINE_MS = 10_000;
  const http = (body: string, status = '200 OK'): string =>
    `HTTP/1.1 ${status}\r\nContent-Length: ${body.length}\r\n\r\n${body}`;
  const probeWith = async (
    handler: ConnectionHandler,
    format: 'prometheus' | 'actuator' | 'jolokia',
    deadlineMs = LONG_DEADLINE_MS,
  ): Promise<{ memory: Probe<Memory>; requests: readonly string[] }> => {
    const mockMember = await mockMembers.start(handler);
    const source = { port: mockMember.port, path: '/m', format };
    const bounds = { deadlineMs, signal: new AbortController().signal };
    return { memory: await probeMemory(source, mockMember.address, bounds), requests: mockMember.requests };
  };
  const gauges =
    (values: Readonly<Record<string, number>>): ConnectionHandler =>
    (socket, head) => {
      const name = Object.keys(values).find((each) => head.includes(`/m/${each}`));
      const measurements = [{ statistic: 'VALUE', value: values[name ?? ''] }];
      socket.end(name === undefined ? http('', '404 Not Found') : http(JSON.stringify({ measurements })));
    };

  it('sends one GET for Prometheus text, and one for Jolokia', async () => {
    const text = await probeWith(respondsWith(http('jvm_memory_used_bytes{id="Metaspace"} 5')), 'prometheus');
    expect(text).toMatchObject({ memory: pools(pool(5)), requests: ['GET /m'] });
    const jolokia = await probeWith(respondsWith(http('{"status":403}')), 'jolokia');
    expect(jolokia).toMatchObject({
      memory: { answer: 'wrong', cause: 'status' },
      requests: ['GET /m/read/java.lang:type=MemoryPool,name=*/Usage,CollectionUsage'],
    });
  });

  it('sends one GET per Actuator gauge', async () => {
    const values = {
      'jvm.memory.used?tag=area:nonheap': 50,
      'jvm.memory.max?tag=area:nonheap': 100,
      'jvm.gc.live': 30,
      'jvm.gc.max': 90,
    };
    expect(await probeWith(gauges(values), 'actuator')).toMatchObject({
      memory: pools(pool(50, 100), pool(30, 90)),
      requests: [
        'GET /m/jvm.memory.used?tag=area:nonheap&tag=id:Metaspace',
        'GET /m/jvm.memory.max?tag=area:nonheap&tag=id:Metaspace',
        'GET /m/jvm.classes.unloaded',
        'GET /m/jvm.classes.loaded',
        'GET /m/jvm.gc.live.data.size',
        'GET /m/jvm.memory.used?tag=area:heap&tag=id:G1%20Old%20Gen',
        'GET /m/jvm.gc.max.data.size',
      ],
    });
    const g1 = await probeWith(gauges({ ...values, 'jvm.memory.used?tag=area:heap': 40 }), 'actuator');
    expect(g1).toMatchObject({
      memory: withG1(pools(pool(50, 100), { ...uncollected(30), maxBytes: 90 }), pool(40, 90)),
    });
  });

  it('detects class unloading through Actuator and Jolokia', async () => {
    const classes = { 'jvm.classes.unloaded': 4_000, 'jvm.classes.loaded': 15_000 };
    const actuator = await probeWith(gauges({ 'jvm.memory.used': 50, ...classes }), 'actuator');
    expect(actuator.memory).toMatchObject(pools(uncollected(50)));
    const jolokia = await probeWith((socket, head) => {
      const value = head.includes('ClassLoading')
        ? { LoadedClassCount: 15_000, UnloadedClassCount: 4_000 }
        : { 'java.lang:name=Metaspace,type=MemoryPool': { Usage: { used: 50, max: -1 } } };
      socket.end(http(JSON.stringify({ status: 200, value })));
    }, 'jolokia');
    expect(jolokia.memory).toMatchObject(pools(uncollected(50)));
  });

  it('accepts a member that reports no limit and no collections', async () => {
    const { memory } = await probeWith(gauges({ 'jvm.memory.used': 50 }), 'actuator');
    expect(memory).toMatchObject(pools(pool(50)));
  });

  it('reports a wrong status if the Metaspace gauge is missing', async () => {
    const { memory } = await probeWith(gauges({}), 'actuator');
    expect(memory).toMatchObject({ answer: 'wrong', cause: 'status', detail: 'HTTP 404' });
  });

  it('stops at the size limit for an oversized response, and at the deadline for a slow one', async () => {
    const big = await probeWith(respondsWith(http('x'.repeat(2 * 1024 * 1024))), 'prometheus');
    expect(big.memory).toMatchObject({ answer: 'wrong', cause: 'tooLarge' });
    const slow = await probeWith(drips(http('x'.repeat(4_000))), 'actuator', 300);
    expect(slow.memory).toMatchObject({ answer: 'silent', cause: 'answerTimeout' });
  });
});
