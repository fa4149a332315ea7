/** One execution environment of a function: a process in its namespace, frozen between invocations. */
import { type ChildProcess, type StdioOptions, spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { setImmediate as turn } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { AS_A_MACHINE } from '../../namespaces/own-session.ts';

export interface EnvironmentSpec {
  /** The network namespace of the process. If `null`, the process runs in the caller's namespace. */
  readonly namespace: string | null;
  readonly memoryMb: number;
  /** All environment variables of the process, which inherits none from the lab. */
  readonly variables: Readonly<Record<string, string>>;
  readonly onOutput: (text: string) => void;
}

export interface FunctionError {
  readonly errorType: string;
  readonly errorMessage: string;
  readonly trace?: readonly string[];
}

export type InvokeOutcome =
  | { readonly kind: 'result'; readonly payload: string }
  | { readonly kind: 'error'; readonly error: FunctionError }
  /** The process has crashed, was killed, or timed out. */
  | { readonly kind: 'died'; readonly error: FunctionError };

export interface Environment {
  /** Resolves with the time that loading the modules took, or with the error. */
  readonly ready: Promise<{ initMs: number } | { error: FunctionError }>;
  /** Resumes the frozen process, runs one invocation, and freezes the process again. */
  invoke: (event: string, about: InvokeContext) => Promise<InvokeOutcome>;
  kill: () => Promise<void>;
  readonly isAlive: () => boolean;
  /** Peak resident memory so far; 0 once the process has ended. */
  readonly peakMb: () => number;
}

export interface InvokeContext {
  readonly requestId: string;
  readonly arn: string;
  readonly deadlineMs: number;
  readonly timeoutS: number;
}

type Message =
  | { readonly kind: 'ready'; readonly initMs: number }
  | { readonly kind: 'broken'; readonly error: FunctionError }
  | { readonly kind: 'result'; readonly payload: string }
  | { readonly kind: 'error'; readonly error: FunctionError };

type Died = Extract<InvokeOutcome, { kind: 'died' }>;

const RUNTIME = fileURLToPath(new URL('./runtime.mjs', import.meta.url));

/** The heap limits that Lambda's bootstrap gives Node: a tenth of the memory for two semi-spaces, the rest for the old space. */
const heapFlagsOf = (memoryMb: number): readonly string[] => {
  const youngMb = Math.floor(memoryMb / 10);
  return [`--max-semi-space-size=${Math.floor(youngMb / 2)}`, `--max-old-space-size=${memoryMb - youngMb}`];
};

export const startEnvironment = (spec: EnvironmentSpec): Environment => {
  const child = start(spec);
  const exited = new Promise<FunctionError>((resolve) => {
    child.once('exit', (code, signal) => resolve(exitError(code, signal)));
    child.once('error', (error) => resolve(exitError(error.message, null)));
  });
  let isAlive = true;
  void exited.then(() => (isAlive = false));
  const whenExited = exited.then((error): Died => ({ kind: 'died', error }));
  const next = async (): Promise<Message | Died> =>
    await new Promise((resolve) => {
      // oxlint-disable-next-line typescript/no-unsafe-type-assertion -- our own runtime sent it
      child.once('message', (message: unknown) => resolve(message as Message));
      void whenExited.then(resolve);
    });
  const kill = async (): Promise<void> => {
    child.kill('SIGKILL');
    await exited;
  };
  const first = next();
  const ready = first.then((message) => {
    if (message.kind === 'ready') {
      child.kill('SIGSTOP');
      return { initMs: message.initMs };
    }
    return { error: message.kind === 'result' ? exitError(null, null) : message.error };
  });
  const invoke = async (event: string, about: InvokeContext): Promise<InvokeOutcome> => {
    const answered = next();
    let isLate = false;
    const timer = setTimeout(() => {
      isLate = true;
      child.kill('SIGKILL');
    }, about.timeoutS * 1000);
    child.kill('SIGCONT');
    if (child.connected) child.send({ event, ...about });
    const message = await answered;
    clearTimeout(timer);
    // Log output arrives on a different pipe than the response. Waiting one turn of the event loop collects the output
    // that was written before the response.
    await turn();
    if (message.kind === 'result' || message.kind === 'error') {
      child.kill('SIGSTOP');
      return message;
    }
    if (isLate || message.kind === 'ready') return { kind: 'died', error: timeoutError(about) };
    return { kind: 'died', error: message.error };
  };
  return { ready, invoke, kill, isAlive: () => isAlive, peakMb: () => peakMbOf(child) };
};

const peakMbOf = ({ pid }: ChildProcess): number => {
  try {
    const status = readFileSync(`/proc/${pid}/status`, 'utf8');
    return Math.ceil(Number(/^VmHWM:\s*(\d+) kB/m.exec(status)?.[1] ?? 0) / 1024);
  } catch {
    return 0;
  }
};

const start = ({ namespace, memoryMb, variables, onOutput }: EnvironmentSpec): ChildProcess => {
  const node = [process.execPath, ...heapFlagsOf(memoryMb), RUNTIME];
  const command = namespace === null ? node : ['ip', 'netns', 'exec', namespace, ...node];
  const [file = '', ...rest] = command;
  const stdio: StdioOptions = ['ignore', 'pipe', 'pipe', 'ipc'];
  const child = spawn(file, rest, { env: variables, stdio, ...AS_A_MACHINE });
  child.stdout?.on('data', (chunk: Buffer) => onOutput(chunk.toString()));
  child.stderr?.on('data', (chunk: Buffer) => onOutput(chunk.toString()));
  return child;
};

const exitError = (code: number | string | null, signal: string | null): FunctionError => ({
  errorType: 'Runtime.ExitError',
  errorMessage: `Error: Runtime exited with error: ${signal ? `signal: ${signal}` : `exit status ${code ?? '?'}`}`,
});

const timeoutError = ({ requestId, timeoutS }: InvokeContext): FunctionError => ({
  errorType: 'Sandbox.Timedout',
  errorMessage: `RequestId: ${requestId} Error: Task timed out after ${timeoutS.toFixed(2)} seconds`,
});
