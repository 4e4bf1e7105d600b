import type { Memento } from 'vscode';

const key = 'allowedPrograms';

/**
 * Stores which programs the user allows a context to run to obtain its credentials. Consent is tied to the context file
 * and the exact command lines, so it no longer applies if the file specifies a different command.
 */
export class ProgramConsent {
  constructor(private readonly memento: Memento) {}

  isAllowed(contextPath: string, programs: readonly string[]): boolean {
    const allowed = this.memento.get<string[]>(key, []);
    return programs.every((program) => allowed.includes(entry(contextPath, program)));
  }

  async allow(contextPath: string, programs: readonly string[]): Promise<void> {
    const entries = programs.map((program) => entry(contextPath, program));
    await this.memento.update(key, [...new Set([...this.memento.get<string[]>(key, []), ...entries])]);
  }

  /** Revokes all consent given for a context. */
  async forget(contextPath: string): Promise<void> {
    const others = this.memento.get<string[]>(key, []).filter((each) => !each.startsWith(entry(contextPath, '')));
    await this.memento.update(key, others);
  }
}

function entry(contextPath: string, program: string): string {
  return `${contextPath}\n${program}`;
}
