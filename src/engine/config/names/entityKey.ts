/**
 * Returns a unique key for a stream or consumer. A stream sorts before its consumers, because names cannot contain NUL.
 */
export function entityKey({ stream, consumer }: { stream: string; consumer?: string }): string {
  return consumer === undefined ? stream : `${stream}\0${consumer}`;
}
