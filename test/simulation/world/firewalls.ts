/** The firewall rules with which the hosts of a group fence a member. */
import type { MemberAction } from '../../../src/core/model/actions.ts';
import { hasAddress, type Node } from './node.ts';

/** A firewall rule on one host that rejects one address. */
interface Rule {
  readonly host: Node;
  readonly victim: Node;
  readonly untilMs: number;
}

export class Firewalls {
  #rules: readonly Rule[] = [];
  /** The expiry of the latest lift, by host and fencing token. */
  readonly #lifts = new Map<string, number>();

  /** Sets or lifts one host's rule against the victim. */
  obey(host: Node, victim: Node, act: Extract<MemberAction, { kind: 'fence' | 'lift' }>): void {
    const key = `${host.instanceId} ${act.fence}`;
    if (act.kind === 'lift') this.#lifts.set(key, act.notAfterMs);
    // A host refuses a fence that SSM delivers after its lift (infra/host/fence-peer.sh).
    else if (act.notAfterMs < (this.#lifts.get(key) ?? 0)) return;
    const others = this.#rules.filter((each) => each.host !== host || each.victim !== victim);
    this.#rules = act.kind === 'fence' ? [...others, { host, victim, untilMs: act.untilMs }] : others;
  }

  /** Firewall rules do not survive a reboot. */
  reboot(host: Node): void {
    this.#rules = this.#rules.filter((each) => each.host !== host);
  }

  /** Whether any of the running hosts, or the given one, rejects the victim. */
  rejects(victim: Node, nowMs: number, host?: Node): boolean {
    return this.#rules.some(
      (each) =>
        each.victim === victim &&
        nowMs < each.untilMs &&
        each.host === (host ?? each.host) &&
        hasAddress(each.host, nowMs),
    );
  }

  get isEmpty(): boolean {
    return this.#rules.length === 0;
  }

  /** The addresses that running hosts reject, as `host address`. */
  list(nowMs: number): readonly string[] {
    return this.#rules
      .filter(({ host, untilMs }) => nowMs < untilMs && hasAddress(host, nowMs))
      .map(({ host, victim }) => `${host.instanceId} ${victim.address}`);
  }
}
