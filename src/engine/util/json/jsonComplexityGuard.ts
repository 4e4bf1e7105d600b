const [quote, comma, backslash] = [0x22, 0x2c, 0x5c];
const [openList, closeList, openObject, closeObject] = [0x5b, 0x5d, 0x7b, 0x7d];

/** Maximum nesting depth of arrays and objects. Server replies and backups use fewer than 20 levels. */
const maxDepth = 100;
/**
 * Number of arrays and objects that any text may contain. One more is allowed per `charactersPerContainer` characters.
 */
const baseContainerAllowance = 100_000;
const charactersPerContainer = 16;
/** Number of elements that any text may contain. One more is allowed per `charactersPerElement` characters. */
const baseElementAllowance = 1_000_000;
const charactersPerElement = 4;

/**
 * Rejects JSON that would use many times its own size in memory once parsed. For example, 95 MB of opening brackets
 * need 5 GB. Pass it the entire text before parsing, in pieces split at any position. A text that is large because it
 * contains real data is accepted at any size.
 */
export class JsonComplexityGuard {
  private isInString = false;
  private isEscaped = false;
  private depth = 0;
  private containers = 0;
  private elements = 0;

  /** @param size Length of the entire text in characters or bytes. */
  constructor(private readonly size: number) {}

  /**
   * Scans the next piece of the text and enforces the limits on nesting depth and item counts.
   *
   * @throws SyntaxError with a message that completes "is damaged:".
   */
  scan(piece: string): void {
    for (let at = 0; at < piece.length; at++) {
      const character = piece.charCodeAt(at);
      if (this.isEscaped) this.isEscaped = false;
      else if (character === quote) this.isInString = !this.isInString;
      else if (this.isInString) this.isEscaped = character === backslash;
      else if (character === comma) this.elements++;
      else if (character === openList || character === openObject) this.openContainer();
      else if (character === closeList || character === closeObject) this.depth--;
    }
    if (this.elements > baseElementAllowance + this.size / charactersPerElement) throw tooManyItemsError('elements');
  }

  private openContainer(): void {
    this.containers++;
    this.depth++;
    if (this.depth > maxDepth)
      throw new SyntaxError(`its arrays and objects are nested more than ${maxDepth} levels deep`);
    if (this.containers > baseContainerAllowance + this.size / charactersPerContainer)
      throw tooManyItemsError('arrays and objects');
  }
}

function tooManyItemsError(itemKind: string): SyntaxError {
  return new SyntaxError(`it has too many ${itemKind} for its size`);
}
