import { ContextError, type ErrorCode, type ErrorDetails } from '../errors';
import { redact } from '../redact';
import type { ContextFieldRef } from './fieldValue';

interface FieldErrorOptions {
  /** Default: `invalidContext`. */
  code?: ErrorCode;
  /** Default: the name of the context, so that the user can edit it. */
  details?: ErrorDetails;
  /** A sentence that applies only if the value is stored in the context. */
  contextAdvice?: string;
}

/** An error about one field of a context. A caller that took the value from elsewhere, such as a flag, can name that source instead. */
export class ContextFieldError extends ContextError {
  readonly field: string;
  /** The text that follows the name of the field, such as "is not a JWT." */
  readonly problem: string;

  constructor({ context, field }: ContextFieldRef, problem: string, options: FieldErrorOptions = {}) {
    const { code = 'invalidContext', details = { context }, contextAdvice } = options;
    super(code, context, `"${field}" ${problem}${contextAdvice ? ` ${contextAdvice}` : ''}`, details);
    this.field = field;
    this.problem = redact(problem);
  }
}

/** Returns the error for a value that the user must replace. `problem` has no final period. */
export function invalidFieldError(context: string, field: string, problem: string): ContextFieldError {
  return new ContextFieldError({ context, field }, `${problem}.`, { contextAdvice: 'Edit the context.' });
}
