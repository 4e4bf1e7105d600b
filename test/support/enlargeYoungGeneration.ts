// The quick tier preloads this file. Its tests start thousands of short-lived worker threads, and with the product's small
// young generation each one collects garbage several times while it loads. These flags override that limit for every
// thread that starts later. They are not command-line flags, because a `Worker` rejects V8 flags in its `execArgv`.
import { setFlagsFromString } from 'node:v8';

setFlagsFromString('--min-semi-space-size=16');
setFlagsFromString('--max-semi-space-size=16');
