/* SPDX-License-Identifier: Apache-2.0 */
/* What the package sets for the whole process: the log handler, and a pool worker's SIGTERM. See _process.py. */
#include "python/native/native.h"

#include <signal.h>
#include <time.h>

static PyObject *log_callback;
static timer_t last_call;
static struct itimerspec grace;

static void pass_message(void *Py_UNUSED(user), enum apus_log_level level, const char *message)
{
	static const char *const names[] = {"", "error", "warning"};
	const PyGILState_STATE state = PyGILState_Ensure();
	PyObject *kind, *error, *trace, *is_handled;

	/* A thread that deletes a participant delivers messages too, and may have an exception pending. */
	PyErr_Fetch(&kind, &error, &trace);
	is_handled = PyObject_CallFunction(log_callback, "iN", (int)level, text_of(message));
	if (!is_handled)
		PyErr_WriteUnraisable(log_callback);
	const bool is_printed = is_handled != Py_True && level <= APUS_LOG_WARNING;

	Py_XDECREF(is_handled);
	PyErr_Restore(kind, error, trace);
	PyGILState_Release(state);
	if (is_printed)
		fprintf(stderr, "apus: %s: %s\n", names[level], message);
}

/* None restores the library's handler. The first callback stays for the life of the process. */
static PyObject *set_log_handler(PyObject *Py_UNUSED(module), PyObject *arguments)
{
	PyObject *callback;
	int level, rc;

	if (!PyArg_ParseTuple(arguments, "Oi", &callback, &level))
		return NULL;
	if (callback == Py_None)
		WITHOUT_GIL(apus_log_flush());
	else if (!log_callback)
		log_callback = Py_NewRef(callback);
	WITHOUT_GIL(rc = apus_set_log_handler(callback == Py_None ? NULL : pass_message, NULL,
					      (enum apus_log_level)level));
	return result_of(rc);
}

static void on_termination(int number)
{
	const int saved = errno;

	timer_settime(last_call, 0, &grace, NULL);
	PyErr_SetInterruptEx(number);
	errno = saved;
}

/* Python's handler of SIGTERM cannot run during a long call into C. So a timer repeats the signal, which
 * then has its default action. */
static PyObject *limit_termination(PyObject *Py_UNUSED(module), PyObject *arguments)
{
	struct sigevent event = {.sigev_notify = SIGEV_SIGNAL, .sigev_signo = SIGTERM};
	const struct sigaction action = {.sa_handler = on_termination, .sa_flags = SA_RESETHAND};
	int seconds;

	if (!PyArg_ParseTuple(arguments, "i", &seconds))
		return NULL;
	grace.it_value.tv_sec = seconds;
	if (timer_create(CLOCK_MONOTONIC, &event, &last_call) != 0 ||
	    sigaction(SIGTERM, &action, NULL) != 0)
		return PyErr_SetFromErrno(PyExc_OSError);
	return Py_NewRef(Py_None);
}

PyMethodDef process_functions[] = {
	{"set_log_handler", set_log_handler, METH_VARARGS},
	{"limit_termination", limit_termination, METH_VARARGS},
	{0},
};
