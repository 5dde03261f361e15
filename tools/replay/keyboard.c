/* SPDX-License-Identifier: Apache-2.0 */
/* Single keys from the terminal; see keyboard.h. */
#include "tools/replay/keyboard.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <termios.h>
#include <unistd.h>

static bool is_open;
static struct termios original;
static volatile sig_atomic_t is_changed;

/* A terminal that is not the controlling one has no background. */
static bool is_in_foreground(void)
{
	const pid_t group = tcgetpgrp(STDIN_FILENO);

	return group <= 0 || group == getpgrp();
}

static void restore(void)
{
	if (is_changed && is_in_foreground())
		tcsetattr(STDIN_FILENO, TCSANOW, &original);
	is_changed = false;
}

static void on_suspend(int number)
{
	const int error = errno;
	struct sigaction own;

	restore();
	sigaction(number, &(struct sigaction){.sa_handler = SIG_DFL}, &own);
	raise(number);
	sigaction(number, &own, NULL);
	errno = error;
}

bool keyboard_open(void)
{
	struct sigaction action;

	is_open = isatty(STDIN_FILENO);
	if (is_open && sigaction(SIGTSTP, NULL, &action) == 0 && action.sa_handler == SIG_DFL)
		sigaction(SIGTSTP,
			  &(struct sigaction){.sa_handler = on_suspend,
					      .sa_flags = SA_NODEFER | SA_RESTART},
			  NULL);
	return keyboard_fd() >= 0;
}

void keyboard_close(void)
{
	restore();
	is_open = false;
}

/* A shell resets the terminal whenever it has been in the foreground, so each call checks the settings. */
int keyboard_fd(void)
{
	struct termios settings;

	if (!is_open || !is_in_foreground())
		return -1;
	if (tcgetattr(STDIN_FILENO, &settings) == 0 && settings.c_lflag & ICANON) {
		original = settings;
		is_changed = true;
		settings.c_lflag &= ~(tcflag_t)(ICANON | ECHO);
		settings.c_cc[VMIN] = settings.c_cc[VTIME] = 0;
		tcsetattr(STDIN_FILENO, TCSANOW, &settings);
	}
	return STDIN_FILENO;
}

enum key keyboard_read(void)
{
	static char previous;
	struct pollfd input = {keyboard_fd(), POLLIN, 0};
	char byte;

	while (input.fd >= 0 && poll(&input, 1, 0) > 0) {
		/* The right arrow is ESC [ C, or ESC O C. */
		const bool ends_sequence = previous == '[' || previous == 'O';

		if (input.revents & (POLLHUP | POLLERR | POLLNVAL)) {
			keyboard_close();
			return KEY_GONE;
		}
		if (read(input.fd, &byte, 1) != 1)
			break;
		previous = byte;
		if (byte == ' ')
			return KEY_PAUSE;
		if (byte == 's' || (byte == 'C' && ends_sequence))
			return KEY_STEP;
	}
	return KEY_NONE;
}
