/** Ends a text with a period if it has no final punctuation, like a server's error or a sentence that ends in a path. */
export function withFinalPeriod(text: string): string {
  return text.trimEnd().replace(/[^.!?]$/, '$&.');
}
