import { groupDigits } from '../text/format';
import { closeList, closeObject, comma, isEscapedAt, openList, openObject, quote } from './jsonCharacters';

const zero = 0x30;
const nine = 0x39;

/** Maximum nesting depth of arrays and objects. Server replies and backups use fewer than 20 levels. */
const maxDepth = 100;
/**
 * Maximum number of consecutive digits in a number. A 64-bit integer has 20, and converting millions of digits takes
 * many seconds.
 */
export const maxNumberDigits = 1000;
/**
 * Number of arrays and objects that any text may contain. One more is allowed per `charactersPerContainer` characters.
 */
const baseContainerAllowance = 100_000;
const charactersPerContainer = 16;
/** Number of elements that any text may contain. One more is allowed per `charactersPerElement` characters. */
const baseElementAllowance = 1_000_000;
const charactersPerElement = 4;

/** Limits for one kind of JSON file, in addition to the limits that apply to all JSON. */
export interface JsonLimits {
  /** Maximum number of entries in one array or object. */
  maxEntries: number;
  /** Maximum number of values in the entire text. */
  maxValues: number;
  /** Maximum length of a string as it is written, in bytes. */
  maxStringBytes: number;
}

const noLimits: JsonLimits = { maxEntries: Infinity, maxValues: Infinity, maxStringBytes: Infinity };

/** Error for JSON that exceeds its {@link JsonLimits}. Such JSON is not necessarily damaged. */
export class JsonLimitError extends SyntaxError {}

/**
 * Rejects JSON that would take too much time or memory to parse. For example, 95 MB of opening brackets need 5 GB. Pass
 * it the entire text before parsing, in pieces split at any position.
 */
export class JsonComplexityGuard {
  private isInString = false;
  /** Whether the previous piece ended with a backslash that escapes the next character. */
  private isEscaped = false;
  /** Length so far of the string or the run of digits at the end of the previous piece. */
  private tokenLength = 0;
  private depth = 0;
  private containers = 0;
  private elements = 0;
  /** Number of commas in each open array or object, by depth. */
  private readonly commas = new Uint32Array(maxDepth + 1);

  /** @param size Length of the entire text in characters or bytes. */
  constructor(
    private readonly size: number,
    private readonly limits = noLimits,
  ) {}

  /**
   * Scans the next piece of a UTF-8 text.
   *
   * @throws JsonLimitError, or another SyntaxError. The message is a clause that starts with "it" or "its".
   */
  scanBytes(piece: Buffer): void {
    // Latin-1 is safe here, because no byte of a multibyte UTF-8 character equals an ASCII character.
    this.scan(piece.toString('latin1'));
  }

  /**
   * Scans the next piece of the text.
   *
   * @throws JsonLimitError, or another SyntaxError. The message is a clause that starts with "it" or "its".
   */
  scan(piece: string): void {
    for (let at = 0; at < piece.length;)
      at = this.isInString ? this.skipString(piece, at) : this.scanToString(piece, at);
    if (this.elements > baseElementAllowance + this.size / charactersPerElement) throw tooManyItemsError('elements');
    if (this.elements + this.containers > this.limits.maxValues)
      throw new JsonLimitError(`it has more than ${groupDigits(this.limits.maxValues)} values`);
  }

  /** Scans until a string starts or the piece ends. Returns the offset at which to continue. */
  private scanToString(piece: string, start: number): number {
    let digits = this.tokenLength;
    for (let at = start; at < piece.length; at++) {
      const character = piece.charCodeAt(at);
      if (character >= zero && character <= nine) {
        if (++digits <= maxNumberDigits) continue;
        throw new SyntaxError(`it has a number with more than ${groupDigits(maxNumberDigits)} digits`);
      }
      digits = 0;
      if (character < quote) continue;
      if (character === quote) {
        this.isInString = true;
        this.tokenLength = 0;
        return at + 1;
      }
      if (character === comma) this.countElement();
      else if (character === openList || character === openObject) this.openContainer();
      else if ((character === closeList || character === closeObject) && this.depth > 0) this.depth--;
    }
    this.tokenLength = digits;
    return piece.length;
  }

  /** Skips the rest of a string, or the rest of the piece. Returns the offset at which to continue. */
  private skipString(piece: string, start: number): number {
    const first = this.isEscaped ? start + 1 : start;
    let end = piece.indexOf('"', first);
    while (end >= 0 && isEscapedAt(piece, first, end)) end = piece.indexOf('"', end + 1);
    this.isInString = end < 0;
    this.isEscaped = end < 0 && isEscapedAt(piece, first, piece.length);
    const length = this.tokenLength + (end < 0 ? piece.length : end) - start;
    if (length > this.limits.maxStringBytes)
      throw new JsonLimitError(`it has a string of more than ${groupDigits(this.limits.maxStringBytes)} bytes`);
    this.tokenLength = end < 0 ? length : 0;
    return end < 0 ? piece.length : end + 1;
  }

  private countElement(): void {
    this.elements++;
    if (++this.commas[this.depth]! >= this.limits.maxEntries)
      throw new JsonLimitError(`it has a list with more than ${groupDigits(this.limits.maxEntries)} entries`);
  }

  private openContainer(): void {
    this.containers++;
    this.depth++;
    if (this.depth > maxDepth)
      throw new SyntaxError(`its arrays and objects are nested more than ${maxDepth} levels deep`);
    this.commas[this.depth] = 0;
    if (this.containers > baseContainerAllowance + this.size / charactersPerContainer)
      throw tooManyItemsError('arrays and objects');
  }
}

function tooManyItemsError(itemKind: string): SyntaxError {
  return new SyntaxError(`it has too many ${itemKind} for its size`);
}
