// Stops in a signal handler that would return into the first bytes of clock_gettime.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <signal.h>
#include <ucontext.h>
#include <unistd.h>

static char *entry;

static void handle(int signal, siginfo_t *info, void *context) {
	((ucontext_t *)context)->uc_mcontext.gregs[REG_RIP] = (greg_t)(entry + 1);
	raise(SIGSTOP);
	_exit(0);
}

int main(void) {
	entry = dlsym(dlopen("linux-vdso.so.1", RTLD_LAZY | RTLD_NOLOAD), "__vdso_clock_gettime");
	struct sigaction action = {.sa_sigaction = handle, .sa_flags = SA_SIGINFO};
	sigaction(SIGUSR1, &action, 0);
	return raise(SIGUSR1);
}
