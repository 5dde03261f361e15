# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# Bash completion for apus(1). Commands, options and settings come from the command itself.

_apus_words()
{
	local program=$1 current=$2 previous=$3 command=${COMP_WORDS[1]}

	if [ "$COMP_CWORD" -eq 1 ]; then
		"$program" --help | sed -nE '/^Commands:/,/^$/s/^  ([a-z]+) .*/\1/p'
	elif [[ $previous == -s || $previous == --set ]]; then
		APUS_CONFIG='' "$program" config | sed -nE 's/^#?([a-z][a-z0-9_.]*) =.*/\1=/p'
	elif [[ $current == -* ]]; then
		"$program" "$command" --help | sed -nE 's/^  (-[a-zA-Z], )?(--[a-z-]+).*/\2/p'
	elif [[ $COMP_CWORD -eq 2 && $command == shm ]]; then
		echo ls gc
	fi
} 2>/dev/null

_apus()
{
	mapfile -t COMPREPLY < <(compgen -W "$(_apus_words "$@")" -- "$2")
	[[ ${COMPREPLY[0]:-} != *= ]] || compopt -o nospace 2>/dev/null
}

# Without a match, the shell completes file names.
complete -o default -F _apus apus
