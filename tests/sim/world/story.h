/*
 * The story of a run: who did what, when, and what was wrong. It goes to the standard output, in
 * the words of a user.
 */
#pragma once

/* The exit code of a run in which the judge has found a fault. A crash ends with another one. */
#define EXIT_FAULT 3

/* Adds a line, with the time. */
void tell(const char *format, ...) __attribute__((format(printf, 1, 2)));

/* Ends the run with a fault. */
_Noreturn void wrong(const char *format, ...) __attribute__((format(printf, 1, 2)));

/* Ends the run without a fault. */
_Noreturn void story_end(void);

/* A duration in words, such as "3 days". */
struct duration_text {
	char s[32];
};
struct duration_text duration_text(long long duration);
