/* SPDX-License-Identifier: Apache-2.0 */
/* See process_lock.h. */
#include "base/process_lock.h"

#include <pthread.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

/* The table below is mapped in blocks, since a send may open a socket and must not call malloc(). */
#define BLOCK_FDS 4096
#define BLOCKS    256

/* What a descriptor was when it was marked. Its number may belong to the application by now. */
static struct identity {
	dev_t device;
	ino_t inode;
} * marked[BLOCKS];

/* Not a recursive mutex: that knows its holder by the thread's id, which is another in a child. */
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static _Thread_local unsigned depth;

void apus_process_lock(void)
{
	if (depth++ == 0)
		pthread_mutex_lock(&lock);
}

void apus_process_unlock(void)
{
	if (--depth == 0)
		pthread_mutex_unlock(&lock);
}

int apus_close_on_fork(int fd)
{
	struct identity **block;
	struct stat st;

	if (fd < 0 || fd >= BLOCKS * BLOCK_FDS || fstat(fd, &st) != 0)
		return fd;
	apus_process_lock();
	block = &marked[fd / BLOCK_FDS];
	if (!*block) {
		void *memory = mmap(NULL, BLOCK_FDS * sizeof(**block), PROT_READ | PROT_WRITE,
				    MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);

		*block = memory == MAP_FAILED ? NULL : memory;
	}
	if (*block)
		(*block)[fd % BLOCK_FDS] = (struct identity){st.st_dev, st.st_ino};
	apus_process_unlock();
	return fd;
}

static void in_child(void)
{
	for (int block = 0; block < BLOCKS; block++)
		for (int i = 0; marked[block] && i < BLOCK_FDS; i++) {
			const struct identity *was = &marked[block][i];
			const int fd = block * BLOCK_FDS + i;
			struct stat st;

			if (was->inode && fstat(fd, &st) == 0 && st.st_dev == was->device &&
			    st.st_ino == was->inode)
				close(fd);
		}
	apus_process_unlock();
}

__attribute__((constructor)) static void watch_forks(void)
{
	pthread_atfork(apus_process_lock, apus_process_unlock, in_child);
}
