import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { repositoryRoot } from '../servers/tools';

/** The command that an example runs. */
export interface ExampleJob {
  command: string[];
  env: Record<string, string>;
  /** The persistent folder that the command can write to, if any. */
  storage: string | undefined;
  /** Whether the command gets the variables of `bucket.env`. */
  hasBucketVariables: boolean;
  /** The files and folders in which the example's instructions put credentials and keys. */
  secrets: string[];
  /** The path at which the example's instructions put `backup-job.sh`, if any. */
  scriptFile: string | undefined;
  /** Time after which the platform ends the job, divided by the number of attempts. Infinity if there is none. */
  secondsPerAttempt: number;
}

interface Container {
  command?: string[];
  args: string[];
  securityContext?: object;
  env?: { name: string; value: string }[];
  envFrom?: { secretRef: { name: string } }[];
  volumeMounts: { name: string; mountPath: string }[];
}

interface JobSpec {
  backoffLimit: number;
  activeDeadlineSeconds?: number;
  podFailurePolicy?: { rules: { action: string; onExitCodes?: { operator: string; values: number[] } }[] };
  template: {
    spec: {
      securityContext: { runAsNonRoot?: boolean; seccompProfile?: object };
      containers: Container[];
      volumes: {
        name: string;
        persistentVolumeClaim?: object;
        secret?: { secretName: string };
        configMap?: { name: string };
      }[];
    };
  };
}

type Manifest =
  | { kind: 'Job'; spec: JobSpec }
  | { kind: 'CronJob'; spec: { jobTemplate: { spec: JobSpec } } }
  | { kind: 'PersistentVolumeClaim' };

const { loadAll } = createRequire(__filename)('js-yaml') as { loadAll: (text: string) => Manifest[] };

export function readExample(name: string): string {
  return readFileSync(join(repositoryRoot, 'docs', 'examples', name), 'utf8');
}

/** Converts a duration such as `6h` or `10m`, as both `timeout` and systemd read it. */
export function toSeconds(duration: string): number {
  const [, count, unit = ''] = /^(\d+)([hms]?)$/.exec(duration) ?? assert.fail(`${duration} is not a duration`);
  return Number(count) * ({ h: 3600, m: 60 }[unit] ?? 1);
}

/** Reads the specification of a Job, or of the jobs of a CronJob. */
export function readJobSpec(name: string): JobSpec {
  const job = loadAll(readExample(name)).find((manifest) => manifest.kind !== 'PersistentVolumeClaim');
  assert.ok(job, `${name} has no job`);
  return job.kind === 'Job' ? job.spec : job.spec.jobTemplate.spec;
}

/** Reads the only container of a Job or CronJob. Its default command is the Dockerfile's entry point. */
export function readKubernetesJob(name: string): ExampleJob {
  const text = readExample(name);
  const entryPoint = JSON.parse(/^ENTRYPOINT (.*)/m.exec(readExample('Dockerfile'))?.[1] ?? '') as string[];
  const spec = readJobSpec(name);
  const { containers, volumes } = spec.template.spec;
  assert.equal(containers.length, 1);
  const { command = entryPoint, args, env = [], envFrom = [], volumeMounts } = containers[0] ?? assert.fail();
  const findMount = (isMatch: (volume: (typeof volumes)[number]) => boolean) =>
    volumeMounts.find((mount) => mount.name === volumes.find(isMatch)?.name)?.mountPath;
  // The instructions at the top of the file create the secrets and the ConfigMap.
  const secrets = [...text.matchAll(/create secret generic (\S+) (.*)/g)].flatMap(([, secretName, flags = '']) => {
    const mount = findMount((volume) => volume.secret?.secretName === secretName) ?? '';
    // A folder contributes its files, without its own name.
    return [...flags.matchAll(/--from-file=(\S+)/g)].map(([, file = '']) =>
      file.includes('.') ? `${mount}/${file}` : mount,
    );
  });
  const [, configMapName] = /create configmap (\S+) --from-file=backup-job\.sh/.exec(text) ?? [];
  const [, bucketSecret] =
    /secret generic (\S+) --from-env-file=bucket\.env/.exec(readExample('backup-cronjob.yaml')) ?? [];
  const scriptFolder = configMapName && findMount((volume) => volume.configMap?.name === configMapName);
  return {
    command: [...command, ...args],
    env: Object.fromEntries(env.map((variable) => [variable.name, variable.value])),
    storage: findMount((volume) => volume.persistentVolumeClaim !== undefined),
    hasBucketVariables: envFrom.some(({ secretRef }) => secretRef.name === bucketSecret),
    secrets,
    scriptFile: scriptFolder && `${scriptFolder}/backup-job.sh`,
    secondsPerAttempt: (spec.activeDeadlineSeconds ?? Infinity) / (spec.backoffLimit + 1),
  };
}

/** Reads the only command of a systemd service. */
export function readSystemdJob(name: string): ExampleJob {
  const text = readExample(name).replaceAll(/\\\n */g, '');
  const valuesOf = (key: string) => [...text.matchAll(new RegExp(`^${key}=(.*)`, 'gm'))].map(([, value = '']) => value);
  assert.equal(valuesOf('ExecStart').length, 1);
  const [timeout] = valuesOf('TimeoutStartSec');
  const [stateFolder] = valuesOf('StateDirectory');
  const scriptFolder = /install backup-job\.sh (\S+)/.exec(text)?.[1];
  return {
    command: valuesOf('ExecStart').join().split(' '),
    env: Object.fromEntries(valuesOf('Environment').map((entry) => entry.split('=') as [string, string])),
    storage: stateFolder && `/var/lib/${stateFolder}`,
    hasBucketVariables: valuesOf('EnvironmentFile').includes('/etc/jetstream-backup/bucket.env'),
    secrets: [...text.matchAll(/^# +(?:chown|install) .*?(\/etc\/\S+)/gm)].map(([, path = '']) => path),
    scriptFile: scriptFolder && `${scriptFolder}backup-job.sh`,
    secondsPerAttempt: timeout === undefined ? Infinity : toSeconds(timeout),
  };
}
