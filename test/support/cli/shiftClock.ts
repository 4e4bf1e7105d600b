/** Preloaded with `--require`, this sets the clock of a process and its threads back by `JETSTREAM_TEST_DAYS_AGO`. */
const shiftMs = Number(process.env['JETSTREAM_TEST_DAYS_AGO']) * 24 * 3_600_000;
const realNow = Date.now;
Date.now = () => realNow() - shiftMs;
globalThis.Date = new Proxy(Date, {
  construct: (target, args, newTarget) =>
    Reflect.construct(target, args.length === 0 ? [Date.now()] : args, newTarget) as Date,
});
