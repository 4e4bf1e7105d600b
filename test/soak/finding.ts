/** Promises of the product that a run can break. Each one fails the soak. */
export type Broken =
  'false success' | 'lost messages' | 'stream of others deleted' | 'lost set' | 'no result' | 'left-over';

export interface Finding {
  broken: Broken;
  /** What, where, and against what evidence. */
  text: string;
}
