import type { SequencePair } from '../../model';
import { encodeVarints, maxVarintBytes, splitIntoHalves, writeVarint } from '../bytes/integers';

/** Magic and version bytes at the start of a consumer's `o.dat`. */
const stateHeader = Uint8Array.of(22, 2);
/**
 * Number of leading values: the consumer and stream sequences of the ack floor and of the last delivery, and the
 * pending and redelivered counts.
 */
const leadingNumberCount = 6;

/**
 * Builds the `o.dat` of a consumer that has acknowledged all messages up to the given sequences and has none pending.
 */
export function buildAcknowledgedState({ consumer, stream }: SequencePair): Uint8Array {
  return Uint8Array.of(...stateHeader, ...encodeVarints([consumer, stream, consumer, stream, 0n, 0n]));
}

/** Writes a consumer's `o.dat`, copying parts from an existing one. */
export class StateWriter {
  private readonly out: Uint8Array;
  private size = 0;

  /**
   * @param from Existing `o.dat` to copy from. The output, apart from its leading numbers, must not be larger than this
   * file.
   */
  constructor(private readonly from: Uint8Array) {
    this.out = new Uint8Array(from.length + leadingNumberCount * maxVarintBytes);
  }

  copy(begin: number, end: number): void {
    this.out.set(this.from.subarray(begin, end), this.size);
    this.size += end - begin;
  }

  writeVarint(value: bigint): void {
    this.size = writeVarint(this.out, this.size, ...splitIntoHalves(value));
  }

  toBytes(): Uint8Array {
    return this.out.slice(0, this.size);
  }
}
