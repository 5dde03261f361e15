# SPDX-License-Identifier: Apache-2.0
subdir('peers')
executable('crowd', 'crowd.c', dependencies: apus_dep)
executable('feed_peer', 'feed_peer.c', dependencies: apus_dep)
executable('frames', 'frames.c', dependencies: apus_dep)
executable('parent', 'parent.c', dependencies: apus_dep)
executable('three_readers', 'three_readers.c', dependencies: apus_dep)
executable('lossy_wire', 'lossy_wire.c')
