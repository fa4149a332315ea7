/** One user, who logs in once, keeps the cookie, and detects a forced logout. */
import { Agent } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import type { BackOff } from './back-off.ts';
import type { Call, CallKind, Session, SessionEnd } from './call.ts';
import { type CallAnswer, call, type Endpoint, type Jar } from './http.ts';
import { SESSION_COOKIE, type Site } from './site.ts';
import { NO_WRITE, WriteLog } from './write-log.ts';

const RETRY_AFTER_MS = 100;

export interface UserOptions {
  readonly user: number;
  readonly to: Endpoint;
  readonly site: Site;
  readonly timeoutMs: number;
  readonly record: (call: Call) => void;
  /** The delay before a retry, after a forced logout or a failed login. */
  readonly backOff: BackOff | null;
}

/** The kinds of a user's next request; `use` is a read, a write or a logout. */
export type Turn = 'login' | 'use' | 'readAfterLogout';

type Mutable<T> = { -readonly [K in keyof T]: T[K] };
type OwnSession = Mutable<Session>;

const isOk = (result: number | string): boolean => typeof result === 'number' && result >= 200 && result < 300;

/** The write that a read shows; `null`: it failed, or the application does not return what was written. */
const writeIn = ({ result, text }: CallAnswer): number | null => {
  if (result !== 200) return null;
  const write = text === '' ? NO_WRITE : /^user \d+ wrote (\d+)$/.exec(text)?.[1];
  return write === undefined ? null : Number(write);
};

export class User {
  readonly #options: UserOptions;
  readonly #agent = new Agent({ keepAlive: true });
  readonly #jar: Jar = new Map();
  readonly #sessions: OwnSession[] = [];
  #writes = 0;
  #log = new WriteLog();
  #inFlight = 0;
  #turn: Turn = 'login';
  /** The login or logout that is in progress, if any. */
  #waiting: 'login' | 'logout' | null = null;
  #restsUntilMs = 0;

  constructor(options: UserOptions) {
    this.#options = options;
  }

  get turn(): Turn {
    return this.#turn;
  }
  get waiting(): 'login' | 'logout' | null {
    return this.#waiting;
  }
  /**
   * Whether the user is backing off and sends no requests. With backoff enabled, this is true after a rejection and
   * while a login is in progress.
   */
  get rests(): boolean {
    const isPatient = this.#options.backOff !== null && this.#waiting === 'login';
    return isPatient || Date.now() < this.#restsUntilMs;
  }
  get inFlight(): number {
    return this.#inFlight;
  }
  /** All sessions of this user, oldest first. */
  get sessions(): readonly Session[] {
    return this.#sessions;
  }

  async login(): Promise<void> {
    this.#waiting = 'login';
    const { result, retryAfterMs } = await this.#call('login', this.#jar);
    this.#waiting = null;
    const id = this.#jar.get(SESSION_COOKIE);
    if (isOk(result)) this.#options.backOff?.end();
    else this.#rest(retryAfterMs);
    // The user may have retried the login meanwhile. If the retry has already opened a session, this response is
    // ignored.
    if (!isOk(result) || id === undefined || this.#open() !== null) return;
    const nowMs = Date.now();
    const { user } = this.#options;
    this.#sessions.push({ id, user, openedMs: nowMs, lastOkMs: nowMs, end: null });
    this.#log = new WriteLog();
    this.#turn = 'use';
  }

  async read(): Promise<CallAnswer> {
    const [session, log] = [this.#open(), this.#log];
    const check = log.beginRead();
    const answer = await this.#use('read');
    const shown = writeIn(answer);
    if (shown !== null) check(shown);
    if (session !== null && log.lost > 0) session.lostWrites = log.lost;
    return answer;
  }

  async write(): Promise<void> {
    this.#writes += 1;
    const acknowledge = this.#log.beginWrite(this.#writes);
    const { result } = await this.#use('write', `user ${this.#options.user} wrote ${this.#writes}`);
    if (isOk(result)) acknowledge();
  }

  async logout(): Promise<void> {
    const session = this.#open();
    this.#waiting = 'logout';
    const { result } = await this.#call('logout', this.#jar);
    this.#waiting = null;
    if (session === null || session.end !== null) return;
    session.end = end(isOk(result) ? 'own' : result === 401 ? 'forced' : 'unsure');
    this.#turn = session.end.how === 'own' ? 'readAfterLogout' : 'login';
  }

  /** Reads the session that the user last logged out of, to check that it has not become valid again. */
  async readAfterLogout(): Promise<void> {
    this.#turn = 'login';
    const session = this.#sessions.at(-1);
    if (session !== undefined) await this.#readEnded(session, this.#options.timeoutMs);
  }

  /**
   * Runs the final check of a run: reads each logged-out session once, and reads the open session until a server
   * answers 200 or 401.
   */
  async census(untilMs: number): Promise<CallAnswer | null> {
    for (const session of this.#sessions.filter((each) => each.end?.how === 'own')) {
      await this.#readEnded(session, Math.max(1, untilMs - Date.now()));
    }
    while (this.#open() !== null) {
      const answer = await this.read();
      if (isOk(answer.result) || answer.result === 401) return answer;
      if (Date.now() >= untilMs) return null;
      await sleep(RETRY_AFTER_MS);
    }
    return null;
  }

  close(): void {
    this.#agent.destroy();
  }

  #open(): OwnSession | null {
    const last = this.#sessions.at(-1);
    return last === undefined || last.end !== null ? null : last;
  }

  async #use(kind: 'read' | 'write', body?: string): Promise<CallAnswer> {
    const session = this.#open();
    const answer = await this.#call(kind, this.#jar, body);
    if (!isOk(answer.result)) this.#leaveAlone(answer.retryAfterMs);
    if (session === null || session.end !== null) return answer;
    if (isOk(answer.result)) session.lastOkMs = Date.now();
    if (answer.result === 401) {
      this.#rest(answer.retryAfterMs);
      session.end = end('forced');
      this.#turn = 'login';
    }
    return answer;
  }

  /** Backs off for at least as long as the server asks. */
  #rest(retryAfterMs: number): void {
    const { backOff } = this.#options;
    if (backOff === null) return;
    this.#leaveAlone(Math.max(retryAfterMs, backOff.nextMs()));
  }

  #leaveAlone(forMs: number): void {
    if (this.#options.backOff === null) return;
    this.#restsUntilMs = Math.max(this.#restsUntilMs, Date.now() + forMs);
  }

  async #readEnded(session: OwnSession, timeoutMs: number): Promise<void> {
    const jar: Jar = new Map([...this.#jar, [SESSION_COOKIE, session.id]]);
    const { result } = await this.#call('readAfterLogout', jar, undefined, timeoutMs);
    if (isOk(result) && session.end !== null) session.end = { ...session.end, resurrected: true };
  }

  async #call(kind: CallKind, jar: Jar, body?: string, timeoutMs = this.#options.timeoutMs): Promise<CallAnswer> {
    const { user, to, site } = this.#options;
    const startMs = Date.now();
    const beganMs = performance.now();
    this.#inFlight += 1;
    const answer = await site(
      { kind, jar, ...(body !== undefined && { body }) },
      async (request) => await call({ ...request, to, agent: this.#agent, timeoutMs }),
    );
    this.#inFlight -= 1;
    const { result, servedBy, issuedBy } = answer;
    const rightAnswer = isOk(result) || (kind === 'readAfterLogout' && result === 401);
    const durationMs = Math.round(performance.now() - beganMs);
    this.#options.record({
      startMs,
      durationMs,
      user,
      kind,
      result,
      failed: !rightAnswer,
      servedBy,
      ...(issuedBy !== undefined && { issuedBy }),
    });
    return answer;
  }
}

const end = (how: SessionEnd['how']): SessionEnd => ({
  atMs: Date.now(),
  how,
  resurrected: false,
});
