# Completes cachectl in bash. The candidates come quoted, and nothing here evaluates them.
_cachectl() {
  local kind candidate
  COMPREPLY=()
  {
    read -r kind
    while IFS= read -r candidate; do COMPREPLY+=("$candidate"); done
  } < <(CACHECTL_LINE=${COMP_LINE:0:COMP_POINT} CACHECTL_WORD=$2 "${1/#\~/$HOME}" __complete bash 2>/dev/null </dev/null)
  if [[ $kind == files ]]; then
    compopt -o default
  elif [[ ${COMPREPLY[0]-} == *[/=] ]]; then
    compopt -o nospace
  fi
}
complete -F _cachectl cachectl
