# SPDX-License-Identifier: Apache-2.0
# The store's file.
store_sources += files('blocks.c', 'copy.c', 'damage.c', 'disk.c', 'doubts.c', 'file.c', 'gaps.c', 'instances.c',
  'origins.c', 'places.c', 'previous.c', 'record.c', 'tombstones.c', 'retention.c', 'salvage.c', 'samples.c', 'schema.c',
  'topic_versions.c', 'sql.c', 'wal.c')
store_command_sources += files('inspect.c')
