/**
 * The completion scripts of the shells. Any client can choose the name of a node, so no script lets
 * its shell expand a candidate.
 */

const BASH = String.raw`# Completion of ensemble for bash.
_ensemble() {
  local line=@{COMP_LINE:0:COMP_POINT} words candidate
  # COMP_WORDS would split host:port into three words.
  read -a words <<< "@{line}x"
  local last=$((@{#words[@]} - 1))
  words[last]=@{words[last]%x}
  local part=@{words[last]}
  local kept=@{part%"@{part##*[:=]}"}
  COMPREPLY=()
  while IFS=$'\t' read -r candidate _; do
    case $candidate in
      :0) compopt -o default ;;
      :6) compopt -o nospace ;;
      :4) ;;
      *) COMPREPLY+=("$(printf %q "@{candidate#"$kept"}")") ;;
    esac
  done < <("@{words[0]/#\~/$HOME}" __complete -- "@{words[@]:1}" 2> /dev/null)
}
complete -F _ensemble ensemble
`;

const ZSH = String.raw`#compdef ensemble
_ensemble() {
  local -a lines described given=("@{(@Q)words[2,CURRENT-1]}" "@{(Q)PREFIX}")
  local line
  lines=("@{(@f)$(@{(Q)~words[1]} __complete -- "@{given[@]}" 2> /dev/null)}")
  case $lines[-1] in
    :0) _files ;;
    :6) compadd -S '' -- "@{(@)lines[1,-2]}" ;;
    :4)
      for line in "@{(@)lines[1,-2]}"; do described+=("@{@{line//:/\\:}/$'\t'/:}"); done
      _describe ensemble described
      ;;
  esac
}
if [[ $funcstack[1] == _ensemble ]]; then _ensemble "$@"; else compdef _ensemble ensemble; fi
`;

const FISH = String.raw`# Completion of ensemble for fish.
function __ensemble_complete
    set -l words (commandline -opc)
    set -l part (commandline -ct | string unescape)
    set -l lines ($words[1] __complete -- $words[2..] "$part" 2> /dev/null)
    switch "$lines[-1]"
        case :0
            __fish_complete_path "$part"
        case :6
            string join \n -- $lines[..-2]
            # Fish adds a space after a single candidate, but a path may go on.
            test (count $lines) -eq 2; and echo $lines[1]/
        case :4
            string join \n -- $lines[..-2]
    end
end
complete -c ensemble -f -a '(__ensemble_complete)'
`;

/** The templates use `@{` in place of the shells' `${`, which JavaScript would interpolate. */
export const completionScripts = {
  bash: BASH.replaceAll("@{", "$${"),
  zsh: ZSH.replaceAll("@{", "$${"),
  fish: FISH,
};
