/**
 * Formats a number as `12,345` or `1,234.5`. Avoids `toLocaleString`, whose first call blocks the thread for 20 to 70
 * ms.
 */
export function groupDigits(value: number | bigint): string {
  return String(value).replace(/\d+/, (digits) => digits.replace(/\B(?=(\d{3})+$)/g, ','));
}
