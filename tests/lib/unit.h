/*
 * cmocka, and tests that register themselves, in their order in the file. Include first, and depend
 * on `unit`.
 */
#pragma once

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#undef stop /* cmocka 2 has a macro with this name, which many fixtures use for a function. */

/* cmocka 1.1.5 reports a skipped test as "not ok", which meson takes for a failure. So
 * unit_report_skip prints the right line of TAP, and makes that of cmocka a comment. */
#undef skip
#define skip() (unit_report_skip(__func__), _skip(__FILE__, __LINE__))
void unit_report_skip(const char *name);

#define UNIT_TESTS_MAX 64

extern struct CMUnitTest unit_tests[UNIT_TESTS_MAX];

/* Only a main that prepares something calls it; unit.c has one for all other files. */
int unit_run(CMFixtureFunction setup, CMFixtureFunction teardown);

/* Returns how often to repeat a case with other random input: @all if PINFS_EXTENDED is set, as by
 * ./test --release, and otherwise a fifth of that. */
unsigned unit_rounds(unsigned all);

/* The head of a test; its body follows. */
#define TEST(name) TEST_WITH(name, NULL, NULL)

#define TEST_WITH(name_, setup_, teardown_)                                                        \
	static void name_(void **state);                                                           \
	__attribute__((constructor)) static void unit_add_##name_(void)                            \
	{                                                                                          \
		enum {                                                                             \
			UNIT_AT = __COUNTER__                                                      \
		};                                                                                 \
		_Static_assert(UNIT_AT < UNIT_TESTS_MAX, "too many tests in one file");            \
		unit_tests[UNIT_AT] =                                                              \
		    (struct CMUnitTest)cmocka_unit_test_setup_teardown(name_, setup_, teardown_);  \
	}                                                                                          \
	static void name_(void **state)

/* A test that gets @var_, a pointer to @type_, between the expressions @start_ and @stop_. */
#define TEST_ON(name_, type_, var_, start_, stop_)                                                 \
	static void on_##name_(type_ *var_);                                                       \
	TEST(name_)                                                                                \
	{                                                                                          \
		type_ unit_own, *var_ = &unit_own;                                                 \
                                                                                                   \
		start_;                                                                            \
		on_##name_(var_);                                                                  \
		stop_;                                                                             \
	}                                                                                          \
	static void on_##name_(type_ *var_)

/* A test whose @setup_ creates the @type_ that it gets. */
#define TEST_OF(name_, type_, var_, setup_, teardown_)                                             \
	static void of_##name_(type_ *var_);                                                       \
	TEST_WITH(name_, setup_, teardown_)                                                        \
	{                                                                                          \
		of_##name_(*state);                                                                \
	}                                                                                          \
	static void of_##name_(type_ *var_)
