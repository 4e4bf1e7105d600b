import type { CommandSpec } from '../commandSpec';
import { commandTable, isCommand, listAcceptedFlags } from '../commandTable';
import { flags, type Flag } from '../flags';
import { helpTopics } from './helpTopics';

/** The candidates for a word: a fixed list, which may be empty, or names that the shell finds on disk. */
type Candidates = readonly string[] | 'files' | 'folders' | 'contexts';

interface CompletedCommand {
  name: string;
  summary: string;
  flags: (Flag & { name: string })[];
  operands: Candidates;
}

/** The function that generates the script for each shell. No script runs the tool or connects to a server. */
export const completionScripts: ReadonlyMap<string, () => string> = new Map([
  ['bash', generateBashScript],
  ['zsh', generateZshScript],
  ['fish', generateFishScript],
]);

function listCommands(): CompletedCommand[] {
  const names = Object.keys(commandTable).filter(isCommand);
  const commands = names.map((name): CompletedCommand => {
    const { summary, arguments: operands, flagHelp }: CommandSpec = commandTable[name];
    const accepted = listAcceptedFlags(name).map((flag) => ({
      ...flags[flag],
      name: flag,
      help: flagHelp?.[flag] ?? flags[flag].help,
    }));
    return { name, summary, flags: accepted, operands: operands.length === 0 ? [] : 'files' };
  });
  return [
    ...commands,
    { name: 'help', summary: 'Describe a command or a topic', flags: [], operands: [...names, ...helpTopics.keys()] },
    { name: 'completion', summary: 'Print a completion script', flags: [], operands: [...completionScripts.keys()] },
  ];
}

function candidatesOf({ name, value, choices = [] }: Flag & { name: string }): Candidates {
  if (name.endsWith('context')) return 'contexts';
  if (value === 'file') return 'files';
  return value === 'path' ? 'folders' : choices;
}

function spellingsOf({ name, short }: Flag & { name: string }): string[] {
  return short === undefined ? [`--${name}`] : [`--${name}`, `-${short}`];
}

/** Quotes a text without backslashes for any of the shells. */
function quoteText(text: string): string {
  return `'${text.replaceAll("'", `'\\''`)}'`;
}

/** Needs neither the package bash-completion nor the features that Bash 3.2 on macOS lacks. */
function generateBashScript(): string {
  const commands = listCommands();
  const assign = (candidates: Candidates) =>
    typeof candidates === 'string' ? `kind=${candidates}` : `kind=words words='${candidates.join(' ')}'`;
  const valueFlags = Object.entries<Flag>(flags).flatMap(([name, flag]) => (flag.value ? { ...flag, name } : []));
  const commandCases = commands.map(
    (each) =>
      `    ${each.name}) ${assign(each.operands)} options='${each.flags.map(({ name }) => `--${name}`).join(' ')}' ;;`,
  );
  const valueCases = valueFlags.map((flag) => `    ${spellingsOf(flag).join('|')}) ${assign(candidatesOf(flag))} ;;`);
  return `_jetstream_backup() {
  local current=\${COMP_WORDS[COMP_CWORD]} previous=\${COMP_WORDS[COMP_CWORD-1]} command= kind= words= options= word
  # Bash splits --flag=value into three words.
  if [[ $current == = ]]; then current=; elif [[ $previous == = ]]; then previous=\${COMP_WORDS[COMP_CWORD-2]}; fi
  ((COMP_CWORD > 1)) && command=\${COMP_WORDS[1]}
  case $command in
${commandCases.join('\n')}
    '') ${assign(commands.map(({ name }) => name))} options='--help --version' ;;
  esac
  [[ $current == -* || ($kind == words && -z $words) ]] && kind=words words=$options
  case $previous in
${valueCases.join('\n')}
  esac
  [[ $kind == contexts && $current == */* ]] && kind=files
  COMPREPLY=()
  [[ $kind == words ]] && compopt +o filenames 2>/dev/null
  while IFS= read -r word; do COMPREPLY+=("$word"); done < <(
    case $kind in
      (words) compgen -W "$words" -- "$current" ;;
      (files) compgen -f -- "$current" ;;
      (folders) compgen -d -- "$current" ;;
      (contexts)
        for word in "\${XDG_CONFIG_HOME:-$HOME/.config}/nats/context/$current"*.json; do
          [[ -e $word ]] && basename "$word" .json
        done ;;
    esac
  )
  # Bash would add a slash to a context that has the name of a folder.
  [[ $kind == contexts && -d \${COMPREPLY[0]-} ]] && compopt +o filenames 2>/dev/null
  return 0
}
complete -o filenames -F _jetstream_backup jetstream-backup
`;
}

function generateZshScript(): string {
  const commands = listCommands();
  const actions = { files: '_files', folders: '_files -/', contexts: '_jetstream_backup_contexts' };
  const escape = (text: string) => text.replace(/[[\]:]/g, '\\$&');
  const toAction = (candidates: Candidates) =>
    typeof candidates === 'string' ? actions[candidates] : `(${escape(candidates.join(' '))})`;
  const cases = commands.map(({ name, operands, flags: accepted }) => {
    const specs = accepted.flatMap((flag) =>
      spellingsOf(flag).map((spelling) => {
        const value = flag.value && `:${flag.value}:${toAction(candidatesOf(flag))}`;
        const separator = flag.value && (spelling.startsWith('--') ? '=' : '+');
        return [flag.multiple && '*', spelling, separator, `[${escape(flag.help)}]`, value].join('');
      }),
    );
    if (operands.length > 0) specs.push(`*:argument:${toAction(operands)}`);
    return `    ${name}) ${['_arguments', ...specs.map(quoteText)].join(' \\\n      ')} ;;`;
  });
  return `#compdef jetstream-backup

_jetstream_backup_contexts() {
  compadd -- \${XDG_CONFIG_HOME:-$HOME/.config}/nats/context/*.json(N:t:r) || _files -g '*.json'
}

_jetstream_backup() {
  if ((CURRENT == 2)); then
    local -a subcommands=(
${commands.map(({ name, summary }) => `      ${quoteText(`${name}:${summary}`)}`).join('\n')}
    )
    _describe command subcommands
    return
  fi
  shift words
  ((CURRENT--))
  case $words[1] in
${cases.join('\n')}
  esac
}

# As a file in $fpath, this script runs during the first completion.
compdef _jetstream_backup jetstream-backup
if [[ $zsh_eval_context[-1] == loadautofunc ]]; then _jetstream_backup "$@"; fi
`;
}

function generateFishScript(): string {
  const sources = {
    files: '-F',
    folders: "-f -a '(__fish_complete_directories)'",
    contexts: "-f -a '(__jetstream_backup_contexts)'",
  };
  const toSource = (candidates: Candidates) =>
    typeof candidates === 'string' ? sources[candidates] : `-f -a '${candidates.join(' ')}'`;
  const rules = listCommands().flatMap(({ name, summary, operands, flags: accepted }) => {
    const condition = `-n '__jetstream_backup_command ${name}'`;
    const options = accepted.map((flag) => {
      const value = flag.value && ` -r ${toSource(candidatesOf(flag))}`;
      return [
        `${condition} -l ${flag.name}`,
        flag.short && ` -s ${flag.short}`,
        value,
        ` -d ${quoteText(flag.help)}`,
      ].join('');
    });
    // Files are the default, and forcing them would also offer them as the value of every flag.
    const operandRules = operands === 'files' ? [] : [`${condition} ${toSource(operands)}`];
    return [`-n __jetstream_backup_command -f -a ${name} -d ${quoteText(summary)}`, ...operandRules, ...options];
  });
  return `function __jetstream_backup_command
  set -l words (commandline -opc)
  test "$words[2]" = "$argv[1]"
end

function __jetstream_backup_contexts
  set -l root ~/.config
  test -n "$XDG_CONFIG_HOME"; and set root $XDG_CONFIG_HOME
  for file in $root/nats/context/*.json
    basename $file .json
  end
end

${rules.map((rule) => `complete -c jetstream-backup ${rule}`).join('\n')}
`;
}
