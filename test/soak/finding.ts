/** Kinds of invariant violation. Any violation fails the soak test. */
export type ViolationKind =
  | 'false success'
  | 'lost messages'
  | 'repeated messages'
  | 'stream of others deleted'
  | 'lost set'
  | 'no result'
  | 'left-over'
  | 'aftermath';

export interface Finding {
  broken: ViolationKind;
  /** Description of the violation, with its location and evidence. */
  text: string;
}
