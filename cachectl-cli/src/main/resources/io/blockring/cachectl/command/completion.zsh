#compdef cachectl
# Completes cachectl in zsh. compadd quotes the candidates, and nothing here evaluates them.
_cachectl() {
  local -a answer
  answer=(${(f)"$(CACHECTL_LINE="${words[1,CURRENT]}" ${words[1]/#\~/$HOME} __complete zsh 2>/dev/null </dev/null)"})
  if [[ $answer[1] == files ]]; then
    compset -P '--*='
    _files
    return
  fi
  answer[1]=()
  compadd -S '' -- ${(M)answer:#*[/=]}
  compadd -- ${answer:#*[/=]}
  (( compstate[nmatches] ))
}

if [[ $funcstack[1] == _cachectl ]]; then
  _cachectl "$@"
else
  (( $+functions[compdef] )) || { autoload -U compinit && compinit; }
  compdef _cachectl cachectl
fi
