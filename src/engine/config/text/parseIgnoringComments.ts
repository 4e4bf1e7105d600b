import { stripComments } from 'jsonc-parser';
import { ConfigurationError } from './configurationError';
import { parseConfiguration, type ParsedConfiguration } from './parseConfiguration';

/**
 * Returns the configuration that a text would define without its comments, or undefined if it has other errors. The result is
 * only for classifying a file, because the NATS CLI rejects comments.
 */
export function parseIgnoringComments(text: string): ParsedConfiguration | undefined {
  try {
    return parseConfiguration(withoutComments(text), '');
  } catch (error) {
    if (error instanceof ConfigurationError) return undefined;
    throw error;
  }
}

/** Removes the comments of JSONC, and the lines that start with `#` or a code fence. */
export function withoutComments(text: string): string {
  return stripComments(text.replace(/^[ \t]*(#|```).*/gm, ''));
}
