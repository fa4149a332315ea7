/**
 * A member process for the eviction tests. It responds like Hazelcast 5.7 (test/fixtures/hazelcast-5.7) and can be
 * stopped and killed. Arguments: bind address, port, the file with the member list, and a file that exists while it
 * reports its backups as in sync. It prints a line once it is listening.
 */
import { existsSync, readFileSync } from 'node:fs';
import { createServer } from 'node:http';

const [bind = '', port = '', membersFile = '', inSyncFile = ''] = process.argv.slice(2);

const cluster = (): { address: string; uuid: string }[] =>
  JSON.parse(readFileSync(membersFile, 'utf8')) as { address: string; uuid: string }[];

createServer((request, response) => {
  const members = cluster();
  const { method, url } = request;
  if (method === 'HEAD' && url === '/hazelcast/health') {
    response.writeHead(200, {
      'Hazelcast-NodeState': 'ACTIVE',
      'Hazelcast-ClusterState': 'ACTIVE',
      'Hazelcast-MigrationQueueSize': '0',
      'Hazelcast-ClusterSize': `${members.length}`,
    });
    response.end();
  } else if (url === '/hazelcast/rest/cluster') {
    const listed = members.map(({ address, uuid }) => ({ address: `[${address}]:${port}`, uuid }));
    response.writeHead(200, { 'Content-Type': 'application/json' });
    response.end(JSON.stringify({ members: listed }));
  } else if (url === '/hazelcast/health/cluster-safe' && existsSync(inSyncFile)) {
    response.writeHead(200).end();
  } else {
    response.writeHead(url === '/check' ? 200 : 404).end();
  }
}).listen(Number(port), bind, () => process.stdout.write('listening\n'));
