/** A whole number as `12,345`: what `toLocaleString` gives, whose first call holds up its thread for 20 to 70 ms. */
export function groupDigits(whole: number | bigint): string {
  return String(whole).replace(/\B(?=(\d{3})+$)/g, ',');
}
