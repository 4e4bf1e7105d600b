/** A handler for a message's subject, reply subject and data. The data is valid only until the handler returns. */
type InPlaceHandler = (subject: string, reply: string | undefined, data: Uint8Array) => void;

/** A received message as the server sent it. */
export interface MessageBytes {
  subject: Buffer;
  /** Untrusted reply subject, with one character for each byte (Latin-1). Empty if there is none. */
  reply: string;
  headers: Uint8Array;
  body: Uint8Array;
}

interface Interception {
  /** Whether messages with headers are intercepted too. */
  acceptsHeaders: boolean;
  maxBytes: number;
  take(line: MessageLine, data: Buffer): void;
}

/** The protocol line of a message. Its subjects have one character for each byte. */
interface MessageLine {
  subject: string;
  reply: string | undefined;
  headerSize: number;
  size: number;
}

type InterceptedMessage = MessageLine & { interception: Interception };

const lineFeed = 0x0a;
/**
 * Maximum size of an intercepted message in bytes. No server sends more at once, because its own `max_pending` is 64
 * MiB.
 */
const maxMessageBytes = 64 * 1024 * 1024;
/** Maximum length of a protocol line. An INFO line that lists hundreds of servers has about 10 KiB. */
const maxLineBytes = 1024 * 1024;

/**
 * Intercepts the messages of selected subscriptions in the incoming byte stream and forwards everything else unchanged.
 * This bypasses the client library, which copies fragmented messages several times and queues them. A snapshot consists
 * of gigabytes of such messages.
 */
export class MessageInterceptor {
  private readonly handlers = new Map<string, Interception>();
  /** The start of an incomplete line. It is a copy, because the input buffer is reused. */
  private incompleteLine: Buffer | undefined;
  /** Remaining payload bytes of the current message. */
  private remainingBytes = 0;
  /** The current message, or undefined if its payload is being forwarded. */
  private message: InterceptedMessage | undefined;
  /** Whether the next line is the terminator of an intercepted message. */
  private expectsTerminator = false;
  private reassemblyBuffer = Buffer.alloc(0);

  /**
   * Creates an interceptor that initially forwards everything.
   *
   * @param forward Receives the slices of the input that are not intercepted.
   */
  constructor(private readonly forward: (bytes: Uint8Array) => void) {}

  /**
   * Starts intercepting a subscription's messages that have no headers.
   *
   * @param id Subscription ID as sent to the server.
   */
  add(id: number, take: InPlaceHandler): void {
    const decode = (text: string) => Buffer.from(text, 'latin1').toString();
    this.handlers.set(String(id), {
      acceptsHeaders: false,
      maxBytes: maxMessageBytes,
      take: ({ subject, reply }, data) => take(decode(subject), reply && decode(reply), data),
    });
  }

  /** Starts intercepting all messages of a subscription. Each gets its own copy of the bytes. */
  addForBytes(id: number, take: (message: MessageBytes) => void): void {
    this.handlers.set(String(id), {
      acceptsHeaders: true,
      // A stream can add headers to a message of the maximum size.
      maxBytes: 2 * maxMessageBytes,
      take: ({ subject, reply = '', headerSize }, data) => {
        const bytes = Buffer.from(data);
        const headers = bytes.subarray(0, headerSize);
        take({ subject: Buffer.from(subject, 'latin1'), reply, headers, body: bytes.subarray(headerSize) });
      },
    });
  }

  /** Stops intercepting a subscription. Its later messages are forwarded. */
  delete(id: number): void {
    this.handlers.delete(String(id));
  }

  /**
   * Processes bytes received from the server.
   *
   * @throws Error if a line or message is longer than any server sends. The remaining input cannot be parsed.
   */
  write(bytes: Buffer): void {
    let at = 0;
    /** Start of the range, up to `at`, that still has to be forwarded. */
    let from = 0;
    const forwardPendingRange = (next: number) => {
      if (from < at) this.forward(bytes.subarray(from, at));
      from = next;
    };
    while (at < bytes.length) {
      const end =
        this.remainingBytes > 0 ? Math.min(bytes.length, at + this.remainingBytes) : bytes.indexOf(lineFeed, at) + 1;
      if (this.remainingBytes > 0) {
        this.remainingBytes -= end - at;
        if (this.message !== undefined) {
          this.consumeFragment(this.message, bytes.subarray(at, end));
          from = end;
        }
      } else {
        const partialLine = this.incompleteLine;
        const part = bytes.subarray(at, end === 0 ? bytes.length : end);
        const line = partialLine === undefined ? part : Buffer.concat([partialLine, part]);
        if (line.length > maxLineBytes)
          throw new Error(`the server sent a protocol line longer than ${maxLineBytes} bytes`);
        this.incompleteLine = end === 0 ? Buffer.from(line) : undefined;
        if (end === 0) return forwardPendingRange(bytes.length);
        const isConsumed = this.consumeLine(line);
        if (isConsumed || partialLine !== undefined) forwardPendingRange(end);
        if (!isConsumed && partialLine !== undefined) this.forward(line);
      }
      at = end;
    }
    forwardPendingRange(at);
  }

  /**
   * Parses `MSG subject id [reply] size`, or `HMSG`, which has the header size before the total size.
   *
   * @returns True if the line was consumed and must not be forwarded.
   */
  private consumeLine(line: Buffer): boolean {
    if (this.expectsTerminator) {
      this.expectsTerminator = false;
      return true;
    }
    const isHeaderlessMessage = line[0] === 0x4d;
    if (!isHeaderlessMessage && line[0] !== 0x48) return false;
    // Split only on these characters, because a name may contain other whitespace.
    const tokens = line.toString('latin1').match(/[^ \t\r\n]+/g) ?? [];
    const size = Number(tokens.at(-1));
    // Forward a malformed line, so that the client reports the error.
    if (!Number.isSafeInteger(size) || size < 0) return false;
    this.remainingBytes = size;
    const [, subject = '', id = ''] = tokens;
    const interception = this.handlers.get(id);
    if (interception === undefined || !(isHeaderlessMessage || interception.acceptsHeaders)) return false;
    if (size > interception.maxBytes) throw new Error(`the server announced an oversized message of ${size} bytes`);
    const reply = tokens.length > (isHeaderlessMessage ? 4 : 5) ? tokens[3] : undefined;
    const headerSize = isHeaderlessMessage ? 0 : Number(tokens.at(-2));
    this.message = { interception, subject, reply, headerSize, size };
    if (size === 0) this.consumeFragment(this.message, line.subarray(0, 0));
    return true;
  }

  private consumeFragment(message: InterceptedMessage, piece: Buffer): void {
    const { size } = message;
    let data = piece;
    if (piece.length < size) {
      if (this.reassemblyBuffer.length < size) this.reassemblyBuffer = Buffer.allocUnsafeSlow(size);
      this.reassemblyBuffer.set(piece, size - this.remainingBytes - piece.length);
      data = this.reassemblyBuffer.subarray(0, size);
    }
    if (this.remainingBytes > 0) return;
    this.message = undefined;
    this.expectsTerminator = true;
    message.interception.take(message, data);
  }
}
