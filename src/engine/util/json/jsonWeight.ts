const [quote, comma, backslash] = [0x22, 0x2c, 0x5c];
const [openList, closeList, openObject, closeObject] = [0x5b, 0x5d, 0x7b, 0x7d];

/** Levels of lists and objects; what servers and backups have is below 20. */
const maxDepth = 100;
/** Lists and objects that any text may have, and the characters that each one above that needs on average. */
const freeContainers = 100_000;
const charactersOfContainer = 16;
/** The same of the elements of all of them. */
const freeElements = 1_000_000;
const charactersOfElement = 4;

/**
 * Refuses JSON that costs many times its own size once it is parsed: 95 MB of opening brackets take 5 GB. It is asked
 * before the parser, with all of the text, in pieces cut anywhere. What is long because it holds much passes, whatever
 * its size.
 */
export class JsonWeight {
  private inText = false;
  private escaped = false;
  private depth = 0;
  private containers = 0;
  private elements = 0;

  /** @param size characters or bytes of the whole text */
  constructor(private readonly size: number) {}

  /** @throws SyntaxError that completes "is damaged:" */
  take(piece: string): void {
    for (let at = 0; at < piece.length; at++) {
      const character = piece.charCodeAt(at);
      if (this.escaped) this.escaped = false;
      else if (character === quote) this.inText = !this.inText;
      else if (this.inText) this.escaped = character === backslash;
      else if (character === comma) this.elements++;
      else if (character === openList || character === openObject) this.open();
      else if (character === closeList || character === closeObject) this.depth--;
    }
    if (this.elements > freeElements + this.size / charactersOfElement) throw tooMany('elements');
  }

  private open(): void {
    this.containers++;
    this.depth++;
    if (this.depth > maxDepth) throw new SyntaxError(`its lists and objects are nested more than ${maxDepth} deep`);
    if (this.containers > freeContainers + this.size / charactersOfContainer) throw tooMany('lists and objects');
  }
}

function tooMany(what: string): SyntaxError {
  return new SyntaxError(`it has far more ${what} than anything to tell with them`);
}
