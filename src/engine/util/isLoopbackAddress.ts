/** Returns whether a host, with or without a port, refers to the machine that uses it. */
export function isLoopbackAddress(address: string): boolean {
  return /^(?:localhost|127(?:\.\d+){3}|\[::1\])(?::\d+)?$/i.test(address);
}
