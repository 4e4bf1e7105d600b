/** A number as `12,345` or `1,234.5`. The first call of `toLocaleString` would hold up its thread for 20 to 70 ms. */
export function groupDigits(value: number | bigint): string {
  return String(value).replace(/\d+/, (whole) => whole.replace(/\B(?=(\d{3})+$)/g, ','));
}
