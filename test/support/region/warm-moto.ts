/**
 * Gives each test file its own emulated region. Loading moto and its EC2 catalogue takes 2 s of CPU, so one process
 * loads them and forks for each region. Vitest calls `setup` before the first file.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { connect } from 'node:net';
import type { TestProject } from 'vitest/node';
import { type Moto, motoAt } from '../../../lab/aws/gateway/moto.ts';
import { PLAN } from '../../../lab/run/interfaces.ts';

declare module 'vitest' {
  interface ProvidedContext {
    /** The port of the process that creates the forks. */
    readonly warmMoto: number;
  }
}

/** The interpreter that the lab's preparation installs. `LAB_PYTHON` overrides it. */
export const python = process.env['LAB_PYTHON'] ?? '.lab/venv/bin/python';
export const isMissing = !existsSync(python);

/** A timeout long enough for a busy machine. */
const soon = () => ({ signal: AbortSignal.timeout(120_000) });

/**
 * The Python program that forks moto. A client connects, sends a log file name, and receives the port of a new fork.
 * The fork exits when the connection closes. Each fork has one thread: see lab/aws/gateway/moto.ts.
 */
const PROGRAM = `
import gc, os, signal, socket, threading
from moto import backends
from moto.moto_api._internal import mock_random
from moto.moto_server.werkzeug_app import DomainDispatcherApplication, create_backend_app
from werkzeug.serving import make_server

application = DomainDispatcherApplication(create_backend_app)
for service in ['autoscaling', 'cloudwatch', 'dynamodb', 'ec2', 'elbv2', 'events', 'ssm']:
    application.app_instances[service] = create_backend_app(service)
    backends.get_backend(service)['${PLAN.account}']['${PLAN.region}']

gc.freeze()
signal.signal(signal.SIGCHLD, signal.SIG_IGN)
door = socket.create_server(('127.0.0.1', 0))
print(door.getsockname()[1], flush=True)
while True:
    caller, _ = door.accept()
    if os.fork() > 0:
        caller.close()
        continue
    door.close()
    log = os.open(caller.makefile().readline().strip(), os.O_CREAT | os.O_APPEND | os.O_WRONLY, 0o644)
    os.dup2(log, 1)
    os.dup2(log, 2)
    mock_random.seed()
    server = make_server('127.0.0.1', 0, application, threaded=False)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    caller.sendall(str(server.port).encode())
    caller.recv(1)
    os._exit(0)
`;

/** @returns the teardown function */
export const setup = async (project: TestProject): Promise<() => void> => {
  if (isMissing) return () => {};
  const child = spawn('setpriv', ['--pdeathsig', 'KILL', python, '-c', PROGRAM], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const [port] = (await once(child.stdout, 'data', soon())) as [Buffer];
  project.provide('warmMoto', Number(port));
  return () => void child.kill('SIGKILL');
};

/** Starts a new moto server for a test by forking the preloaded process. */
export const forkMoto = async (port: number, logFile: string): Promise<Moto> => {
  const life = connect(port, '127.0.0.1');
  life.write(`${logFile}\n`);
  const [own] = (await once(life, 'data', soon())) as [Buffer];
  const over = new Promise<void>((resolve) => life.once('close', () => resolve()));
  life.on('error', () => {});
  return motoAt(Number(own), async () => {
    life.end();
    await over;
  });
};
