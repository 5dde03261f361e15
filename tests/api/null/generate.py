#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Writes the cases of test_null.c from the public headers: generate.py DIRECTORY OUTPUT DEPFILE

Each argument that <apus/core.h> says is checked is NULL once, while the other arguments are usable.
"""
import glob
import re
import sys

DATA_PATH = re.compile(r'apus_(write(_.*)?|dispose|unregister|loan.*|discard_loan|worker_poll|filter_match)')
# NULL means the default configuration, or that there is nothing to destroy.
ALLOWED = re.compile(r'apus_(participant_create|relay_create|filter_.*_with|.*_destroy|.*_close|.*_free)')
HANDLES = {
    'condition', 'config', 'filter', 'graph_watch', 'notifier', 'participant', 'predicate', 'publisher',
    'raw_reader', 'reader', 'relay', 'replier', 'requester', 'ros_client', 'ros_context', 'ros_node',
    'ros_service', 'ros_types', 'stats', 'subscriber', 'waitset', 'writer', 'key_hasher', 'udp', 'event_queue',
}
# The test has a function a_KIND() for each of these. Other structs are all zero.
MADE = {
    'condition', 'config', 'participant', 'predicate', 'reader', 'ros_node', 'waitset',
    'writer', 'type', 'endpoint_options', 'service_options', 'raw_handler', 'qos', 'ros_node_options',
    'writer_options', 'reader_options', 'event_queue',
}


def declarations(paths):
    for path in paths:
        with open(path, encoding='utf-8') as header:
            text = re.sub(r'/\*.*?\*/|^#[^\n]*', '', header.read(), flags=re.S | re.M)
        for result, name, rest in re.findall(r'APUS_API\s([^;(]*?)(\w+)\(([^;]*)\);', text):
            rest = re.sub(r'\(\*(\w+)\)\([^)]*\)', r'callback *\1', ' '.join(rest.split()))
            yield result.strip(), name, [] if rest == 'void' else rest.split(', ')


def struct_of(parameter, stars=1):
    found = re.fullmatch(r'(?:const )?struct apus_(\w+) \*{%d}\w+' % stars, parameter)
    return found.group(1) if found else ''


def usable(parameter):
    if struct_of(parameter) in MADE:
        return f'a_{struct_of(parameter)}()'
    if 'callback' in parameter:
        return 'CALLBACK'
    if re.fullmatch(r'const char \*\w+', parameter):
        return '"id = 1"' if parameter.endswith('expression') else '"id"'
    if '*' in parameter or '[' in parameter:
        return 'zeros()'
    if parameter.startswith('struct '):
        return f'({parameter.rsplit(" ", 1)[0]}){{0}}'
    return '1' if re.search(r' (max|count|value_count)$', parameter) else '0'


def expectation(result, name, parameter):
    """The macro of test_null.c that checks a NULL here; None if the rule says nothing."""
    if struct_of(parameter) in HANDLES:
        if ALLOWED.fullmatch(name):
            return None if name.endswith('_create') else 'SURVIVES'
        if result in ('int', 'int64_t'):
            return 'REFUSES'
        return 'SURVIVES' if re.fullmatch(r'void|struct \w+', result) else 'YIELDS_ZERO'
    if re.search(r'_create|_new$|_condition$', name) and (
            struct_of(parameter, 2) in HANDLES or struct_of(parameter) in MADE and '_options' in parameter):
        return 'REFUSES'
    return 'REFUSES' if name.startswith('apus_visit_') and 'callback' in parameter else None


def cases(result, name, parameters):
    for idx, parameter in enumerate(parameters):
        check = expectation(result, name, parameter)
        arguments = ['NULL' if at == idx else usable(p) for at, p in enumerate(parameters)]
        if check and not DATA_PATH.fullmatch(name):
            yield f'{check}, {name}({", ".join(arguments)})'


def main():
    directory, output, depfile = sys.argv[1:]
    headers = sorted(glob.glob(glob.escape(directory) + '/*.h'))
    lines = [line for found in declarations(headers) for line in cases(*found)]
    with open(depfile, 'w', encoding='utf-8') as out:
        out.write(output + ': ' + ' '.join(path.replace(' ', '\\ ') for path in headers) + '\n')
    with open(output, 'w', encoding='utf-8') as out:
        for number, line in enumerate(lines):
            out.write(f'CASE({number}, {line})\n')


if __name__ == '__main__':
    main()
