import type { Memento } from 'vscode';

const storageKey = 'allowedPrograms';

/**
 * Stores which programs the user allows a context to run to obtain its credentials. Consent is tied to the context file
 * and the exact command lines, so it no longer applies if the file specifies a different command.
 */
export class ProgramConsent {
  constructor(private readonly memento: Memento) {}

  isAllowed(contextPath: string, programs: readonly string[]): boolean {
    const allowed = this.memento.get<string[]>(storageKey, []);
    return programs.every((program) => allowed.includes(formatConsentEntry(contextPath, program)));
  }

  async allow(contextPath: string, programs: readonly string[]): Promise<void> {
    const entries = programs.map((program) => formatConsentEntry(contextPath, program));
    await this.memento.update(storageKey, [...new Set([...this.memento.get<string[]>(storageKey, []), ...entries])]);
  }

  /** Revokes all consent given for a context. */
  async forget(contextPath: string): Promise<void> {
    const others = this.memento
      .get<string[]>(storageKey, [])
      .filter((each) => !each.startsWith(formatConsentEntry(contextPath, '')));
    await this.memento.update(storageKey, others);
  }
}

function formatConsentEntry(contextPath: string, program: string): string {
  return `${contextPath}\n${program}`;
}
