/** Tracks which of the template's permissions were used. A permission that no run needs should be removed. */
import { actionMatches } from './match.ts';
import type { Statement } from './policy.ts';

export interface PermissionUsage {
  /** Records what a policy allows. */
  grant: (statements: readonly Statement[]) => void;
  use: (statements: readonly Statement[], action: string) => void;
  /**
   * The granted permissions as `policy/Sid service:Action`, spelled and ordered as in the policy. Roles may share a
   * policy.
   */
  granted: () => readonly string[];
  /** The granted permissions that were used. */
  used: () => readonly string[];
}

export const createPermissionUsage = (): PermissionUsage => {
  const granted = new Set<string>();
  const used = new Set<string>();
  return {
    grant: (statements) => {
      for (const statement of statements) {
        if (statement.effect !== 'Allow') continue;
        for (const action of statement.actions) granted.add(nameOf(statement, action));
      }
    },
    use: (statements, action) => {
      for (const statement of statements) {
        for (const pattern of statement.actions) {
          if (actionMatches(pattern, action)) used.add(nameOf(statement, pattern));
        }
      }
    },
    granted: () => [...granted],
    used: () => [...granted].filter((name) => used.has(name)),
  };
};

const nameOf = ({ policy, sid }: Statement, action: string): string => `${policy}/${sid} ${action}`;
