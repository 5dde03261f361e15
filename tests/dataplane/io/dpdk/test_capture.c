/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Goal: a capture has each frame of the port once, says which frames it lacks, ends at its limit
 * with a whole block, and never holds up the port. The interop cases give such files to tshark.
 *
 * Method: the NIC of stub_driver.h, and a reader of pcapng that shares no code with the writer. This
 * program also stands in for pwritev(), to have a slow and a full disk. Exit 77 where EAL cannot start.
 */
#include "tests/dataplane/io/dpdk/stub_driver.h"

#include <fcntl.h>
#include <pthread.h>
#include <setjmp.h>
#include <stdarg.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

static char directory[] = "/tmp/apus-capture-XXXXXX", path[64], exit_path[64];
static pthread_mutex_t disk = PTHREAD_MUTEX_INITIALIZER; /* guards the next */
static bool is_disk_full;

struct contents {
	uint32_t bytes, inbound, outbound;
	uint32_t with_length;      /* frames of the length that was asked for */
	uint64_t skipped, dropped; /* as the frames say, and as the last statistics do */
	bool says_why_it_ends;
	uint8_t last_inbound[64];
};

__attribute__((visibility("default"))) ssize_t pwritev(int fd, const struct iovec *iovec, int count,
						       off_t offset)
{
	ssize_t result;

	pthread_mutex_lock(&disk);
	result = is_disk_full ? pwrite(fd, iovec[0].iov_base, 10, offset)
			      : pwritev2(fd, iovec, count, offset, 0);
	pthread_mutex_unlock(&disk);
	return result;
}

static void note_frame(const uint32_t *block, uint32_t length, struct contents *c)
{
	const uint32_t *options = block + 7 + (block[5] + 3) / 4;
	const uint64_t seconds = ((uint64_t)block[3] << 32 | block[4]) / 1000000000;

	assert_int_equal(block[5], block[6]);
	assert_in_range(seconds, time(NULL) - 3600, time(NULL) + 3600);
	assert_in_range(options[1], 1, 2);
	c->skipped += (options[2] & 0xffff) == 4 ? options[3] : 0;
	c->with_length += block[5] == length;
	c->outbound += options[1] == 2;
	c->inbound += options[1] == 1;
	if (options[1] == 1)
		memcpy(c->last_inbound, block + 7, RTE_MIN(block[5], sizeof(c->last_inbound)));
}

static struct contents read_capture(const char *name, uint32_t length)
{
	FILE *file = fopen(name, "r");
	struct contents c = {0};
	uint32_t block[1024];
	size_t got;

	assert_non_null(file);
	for (uint32_t idx = 0; (got = fread(block, 1, 8, file)) > 0; idx++) {
		assert_int_equal(got, 8);
		if (idx < 2 || block[0] != 5)
			assert_int_equal(block[0], idx == 0 ? 0x0a0d0d0a : idx == 1 ? 1 : 6);
		assert_in_range(block[1], 12, sizeof(block));
		assert_int_equal(fread(block + 2, block[1] - 8, 1, file), 1);
		assert_int_equal(block[block[1] / 4 - 1], block[1]);
		c.bytes += block[1];
		if (block[0] == 6)
			note_frame(block, length, &c);
		if (block[0] != 5)
			continue;
		assert_int_equal(block[5] & 0xffff, 5);
		memcpy(&c.dropped, block + 6, sizeof(c.dropped));
		c.says_why_it_ends = memmem(block, block[1], "later frames are missing", 24);
	}
	fclose(file);
	return c;
}

static int set_up(void **state)
{
	stub_reset(state);
	unlink(path);
	is_disk_full = false;
	config.capture = path;
	config.capture_bytes = 100 << 20;
	return 0;
}

static void each_frame_is_there_once(void **state)
{
	struct rte_mbuf *m;
	struct contents c;

	assert_int_equal(stub_open(), 0);
	nic.refusals = 3;
	for (uint32_t bytes = 100; bytes < 104; bytes++)
		assert_int_equal(stub_send(bytes), 1);
	m = stub_frame(11); /* a chain of another VLAN, which the port drops */
	rte_pktmbuf_chain(m, stub_frame(5));
	m->ol_flags = RTE_MBUF_F_RX_VLAN | RTE_MBUF_F_RX_VLAN_STRIPPED;
	m->vlan_tci = 7;
	stub_receive(m);
	stub_close(state);
	c = read_capture(path, 42 + 100);
	assert_int_equal(c.outbound, nic.taken);
	assert_int_equal(c.with_length, 1);
	assert_int_equal(c.inbound, 1);
	assert_memory_equal(c.last_inbound + 12, "\x81\x00\x00\x07\x08\x00\x45", 7);
	assert_int_equal(read_capture(path, 53 + 47 + 4).with_length, 1);
	assert_int_equal(stub_logged(""), 0);
}

static void the_file_ends_at_its_limit(void **state)
{
	config.capture_bytes = 20000;
	assert_int_equal(stub_open(), 0);
	while (!stub_logged("raise dpdk.capture_bytes")) {
		assert_int_equal(stub_send(1000), 1);
		usleep(100);
	}
	assert_int_equal(stub_send(10), 1);
	stub_close(state);
	assert_in_range(read_capture(path, 0).bytes, 20000 - 1100, 20000);
	assert_true(read_capture(path, 0).says_why_it_ends);
	assert_int_equal(stub_logged(""), 1);
}

/* The second round makes blocks wrap around the ring's end. */
static void a_slow_disk_costs_only_captured_frames(void **state)
{
	struct contents c;
	uint64_t dropped;

	assert_int_equal(stub_open(), 0);
	for (int round = 0; round < 2; round++) {
		pthread_mutex_lock(&disk);
		for (int i = 0; i < 10000; i++)
			stub_send(1001);
		pthread_mutex_unlock(&disk);
		while (stub_counter("port.captured") + stub_counter("port.capture_dropped") <
		       nic.taken)
			usleep(1000);
	}
	dropped = stub_counter("port.capture_dropped");
	assert_in_range(dropped, 1, 10000);
	assert_true(nic.taken >= 20000);
	stub_send(1); /* it carries the count of the last gap */
	stub_close(state);
	c = read_capture(path, 0);
	assert_int_equal(c.outbound + dropped, nic.taken);
	assert_int_equal(c.skipped, dropped);
	assert_int_equal(c.dropped, dropped);
	assert_false(c.says_why_it_ends);
}

static void a_full_disk_leaves_a_readable_file(void **state)
{
	assert_int_equal(stub_open(), 0);
	pthread_mutex_lock(&disk);
	is_disk_full = true;
	pthread_mutex_unlock(&disk);
	assert_int_equal(stub_send(1000), 1);
	stub_close(state);
	assert_int_equal(read_capture(path, 1042).with_length, 0);
	assert_int_equal(stub_logged(strerror(ENOSPC)), 1);
}

static void expect_refusal(int result, const char *text)
{
	assert_int_equal(stub_open(), result);
	if (!strstr(why, "dpdk.capture") || !strstr(why, text))
		fail_msg("%s", why);
	unlink(path);
}

static void unusable_files_are_refused(void **)
{
	const int fd = open(path, O_WRONLY | O_CREAT, 0600);
	struct stat st;

	assert_int_equal(write(fd, "kept", 4), 4);
	assert_int_equal(flock(fd, LOCK_EX), 0);
	expect_refusal(APUS_EEXIST, "another process");
	assert_int_equal(fstat(fd, &st), 0);
	assert_int_equal(st.st_size, 4);
	close(fd);
	assert_int_equal(mkfifo(path, 0600), 0);
	expect_refusal(APUS_EIO, "regular file");
	assert_int_equal(symlink("elsewhere", path), 0);
	expect_refusal(APUS_EIO, "symbolic link");
	config.capture = directory;
	expect_refusal(APUS_EIO, strerror(EISDIR));
}

static int capture_and_exit(void)
{
	set_up(NULL);
	config.capture = exit_path;
	if (stub_open() != 0)
		return 77;
	stub_send(123);
	return 0;
}

static void an_exit_writes_the_rest(void **)
{
	assert_int_equal(read_capture(exit_path, 42 + 123).with_length, 1);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, stub_close)

int main(int argc, char **argv)
{
	const struct CMUnitTest tests[] = {
		TEST(each_frame_is_there_once),
		TEST(the_file_ends_at_its_limit),
		TEST(a_slow_disk_costs_only_captured_frames),
		TEST(a_full_disk_leaves_a_readable_file),
		TEST(unusable_files_are_refused),
		TEST(an_exit_writes_the_rest),
	};
	int status = 0;

	if (argc != 2 || apus_dp_plugin_load(argv[1], why, sizeof(why), &plugin) != 0 ||
	    !mkdtemp(directory))
		return 1;
	snprintf(path, sizeof(path), "%s/port.pcapng", directory);
	snprintf(exit_path, sizeof(exit_path), "%s/exit.pcapng", directory);
	if (fork() == 0)
		return capture_and_exit();
	wait(&status);
	status = WEXITSTATUS(status) == 77 ? 77 : cmocka_run_group_tests(tests, NULL, NULL);
	unlink(path);
	unlink(exit_path);
	rmdir(directory);
	return status;
}
