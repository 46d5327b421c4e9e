/* Tables, as spreadsheets and programs write them and as people type them. */
#include "tests/lib/unit.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "tests/lib/pieces.h"
#include "tests/lib/seed.h"
#include "tests/lib/vectors.h"
#include "types/pin_reader.h"
#include "util/container.h"

#define A "bafkreih3kfjory2b3mxoxxyv45uhj7x6nv24plp2qi5ue4yuflgbtqqcsu"
#define B "QmUfPxYhQT9QTBSqLBEQVNtzWeinZxRM53bADZBrWwrnqY"
#define LINK "https://ipfs.io/ipfs/"

/* Appends "CID=name;" with A and B as short names of their CIDs. An expiry, replication factors and
 * the mode "direct" follow the name. */
static int describe(void *arg, const struct pin *p, struct err *e)
{
	const char *cid = cid_text(&p->cid).s;
	char options[80] = "";

	if (p->expire_at != PIN_TIME_UNSET)
		snprintf(options, sizeof(options), " %s",
			 p->expire_at == 3786912000 ? "until 2090" : "expires");
	else if (p->replication_min != 0 || p->replication_max != 0)
		snprintf(options, sizeof(options), " %d..%d", p->replication_min,
			 p->replication_max);
	else if (pin_mode(p) == PIN_MODE_DIRECT)
		snprintf(options, sizeof(options), " (direct)");
	return buf_printf(arg, "%s=%.*s%s;",
			  strcmp(cid, A) == 0   ? "A"
			  : strcmp(cid, B) == 0 ? "B"
						: cid,
			  (int)p->name.n, p->name.n ? p->name.p : "", options);
}

/* Returns the pins, or the reason of the refusal. */
static void read_table(const char *text, size_t n, uint32_t seed, struct buf *out)
{
	struct pin_reader r;
	struct err e = { 0 };
	int ret = 0;

	pin_reader_init(&r, "FILE");
	while (ret == 0 && n > 0) {
		size_t piece = pieces_next(&seed, n);

		ret = pin_reader_feed(&r, text, piece, describe, out, &e);
		text += piece;
		n -= piece;
	}
	if (ret == 0)
		ret = pin_reader_finish(&r, describe, out, &e);
	if (ret < 0) {
		buf_reset(out);
		assert_int_equal(buf_str(out, e.msg), 0);
	}
	assert_int_equal(buf_terminate(out), 0);
	pin_reader_deinit(&r);
}

struct table {
	const char *text, *want; /* @want: the pins, or a part of the reason of the refusal */
};

static void check(const struct table *all, size_t n)
{
	for (size_t i = 0; i < n; i++)
		for (uint32_t seed = 1; seed < 8; seed++) {
			struct buf out = BUF_INIT(0);
			size_t len = strlen(all[i].want);
			bool pins = len == 0 || all[i].want[len - 1] == ';';

			read_table(all[i].text, strlen(all[i].text), seed, &out);
			if (pins ? strcmp((char *)out.data, all[i].want) != 0
				 : !strstr((char *)out.data, all[i].want))
				fail_msg("%s: %s", all[i].text, (char *)out.data);
			buf_deinit(&out);
		}
}

TEST(the_headings_decide_what_a_cell_means)
{
	static const struct table tables[] = {
		{ "cid,name,thumbnail\n" A ",site," LINK B "\n", "A=site;" },
		{ "thumbnail,name,CID\n" LINK B ",site," A "\n", "A=site;" },
		{ "name,expire_at,link\nsite,2040-01-01T00:00:00Z," LINK A "\n",
		  "A=site expires;" },
		{ "Name;IPFS CID;Type\nsite;" A ";image/png\n", "A=site;" },
		{ "Name,Hash,Link\nsite,9f86d081," LINK A "\n", "A=site;" },
		{ "Name,Link,Hash\nsite," LINK A ",9f86d081\n", "A=site;" },
		{ "sep=;\nname;cid\nsite;" A "\n", "A=site;" },
		{ "My pins, 2026\n,\nname,cid\nsite," A "\n", "A=site;" },
		{ "| cid | name |\n|-----|:----:|\n| " A " | site |\n", "A=site;" },
		{ "name,cid\nx," A "\n\ufeffcid,name\n" B ",y\n", "A=x;B=y;" },
		{ "name,Image CID,Metadata CID\nx," A "," B "\n",
		  "line 2, column 63: this row has several CIDs: call the column that counts" },
		{ "cid,name\n" A ",Photos, 2024\n", "line 2, column 69: this cell has no heading" },
		{ "cid,,name\n" A ",x,site\n", "line 2, column 61: this cell has no heading" },
		{ "cid,name\n,Title\n", "line 2, column 1: this row has no CID" },
		{ "cid,name\n" A "x,Title\n", "line 2, column 1: cid: " },
		{ "cid,size\n" A ",12\n", "which column has the names" },
		{ "cid,name,Expires At\n" A ",x,2040-01-01\n", "did you mean \"expire_at\"" },
		{ "link,size\n" LINK A ",12345\n", "line 1, column 1: headings, a row or a title" },
	};

	check(tables, ARRAY_LEN(tables));
}

TEST(a_first_column_of_row_numbers_needs_no_heading)
{
	static const struct table tables[] = {
		{ ",cid,name\n0," A ",x\n17," B ",y\n", "A=x;B=y;" },
		{ "\"\",\"cid\",\"name\"\n\"1\",\"" A "\",\"x\"\n", "A=x;" },
		{ "\"\";\"name\";\"cid\"\n\"1\";\"2026\";\"" A "\"\n", "A=2026;" },
		{ ",cid\n0," A "\n", "A=;" },
		{ ",cid\n0.0," A "\n1e+05," B "\n", "A=;B=;" },
		{ ",name,link\n0,x," LINK A "\n", "A=x;" },
		{ "\tname\tcid\n0\tx\t" A "\n1\t\t" B "\n", "A=x;B=;" },
		{ "\tcid\tname\n0\t" A "\t\n", "A=;" },
		{ "\tcid\n0\t" A "\n", "A=;" },
		{ "|    | cid | name |\n|---:|:----|:-----|\n|  0 | " A " | x |\n", "A=x;" },
		{ "\"name\",\"cid\"\n\"1\",\"x\",\"" A "\"\n", "A=x;" },
		{ "cid,name\n1," A ",x\n", "A=x;" },
		{ "name\tcid\n2026\t" A "\t\n", "A=2026;" },
		{ "2026," A "\n", "A=2026;" },
		{ "name,cid\n1,000 photos," A "\n", "line 2, column 3: cid: " },
		{ ",cid,name\nfirst," A ",x\n", "line 2, column 1: this cell has no heading" },
		{ "cid,,name\n" A ",1,x\n", "line 2, column 61: this cell has no heading" },
	};

	check(tables, ARRAY_LEN(tables));
}

/* A table with one more column. */
#define WITH(heading, value) "cid,name," heading "\n" A ",x," value "\n"
#define IN_2090 "2090-01-01T00:00:00Z"

TEST(a_heading_that_plainly_means_an_option_is_used)
{
	static const struct table tables[] = {
		{ WITH("Expires", IN_2090), "A=x until 2090;" },
		{ WITH("EXPIRY DATE (UTC)", IN_2090), "A=x until 2090;" },
		{ WITH("expirationTime", "3786912000"), "A=x until 2090;" },
		{ WITH("Date of expiry", IN_2090), "A=x until 2090;" },
		{ WITH("Expries", IN_2090), "A=x until 2090;" },
		{ WITH("Keep until", IN_2090), "A=x until 2090;" },
		{ WITH("expires_in", "90d"), "A=x expires;" },
		{ WITH("Expires", "Never"), "A=x;" },
		{ WITH("Expires", "NA"), "A=x;" },
		{ WITH("Replicas", "2"), "A=x 2..2;" },
		{ WITH("No. of copies", "3.0"), "A=x 3..3;" },
		{ WITH("Copies", "all"), "A=x -1..-1;" },
		{ WITH("Min. replicas,maxReplicationFactor", "1,3"), "A=x 1..3;" },
		{ WITH("rmin", "2"), "A=x 2..0;" },
		{ WITH("Pin mode", "Direct"), "A=x (direct);" },
		{ WITH("Recursive", "FALSE"), "A=x (direct);" },
		{ "cid,Replicas\n" A ",2\n", "A= 2..2;" },
		{ WITH("Expires,expire_at", "next winter," IN_2090), "A=x until 2090;" },
		{ WITH("Replicas", "2") "cid,name,size\n" B ",y,5\n", "A=x 2..2;B=y;" },
	};

	check(tables, ARRAY_LEN(tables));
}

TEST(an_unclear_heading_or_value_is_refused_with_the_name_of_the_option)
{
	static const struct table tables[] = {
		{ WITH("Expires", "2090-01-01"),
		  "line 2, column 63: the column \"Expires\" means \"expire_at\": \"2090-01-01\"" },
		{ WITH("Expires (days)", "30"), "means \"expire_at\"" },
		{ WITH("Replicas", "two"), "means \"replication\"" },
		{ WITH("Recursive", "perhaps"), "means \"mode\"" },
		{ WITH("TTL", "5m"), "may mean \"expire_in\"" },
		{ WITH("Valid until", IN_2090), "may mean \"expire_at\"" },
		{ WITH("Replicas,Min copies", "2,1"),
		  "line 1, column 19: the column \"Min copies\"" },
	};

	check(tables, ARRAY_LEN(tables));
}

TEST(a_heading_that_only_resembles_an_option_is_skipped)
{
	static const struct table tables[] = {
		{ WITH("Expired", "no"), "A=x;" },
		{ WITH("Domain expires", IN_2090), "A=x;" },
		{ WITH("Copies sold", "500"), "A=x;" },
		{ WITH("Replies", "5"), "A=x;" },
		{ WITH("Date,Count,Min,R", IN_2090 ",1,2,3"), "A=x;" },
		{ WITH("TTL", ""), "A=x;" },
		{ WITH("note", IN_2090), "A=x;" },
	};

	check(tables, ARRAY_LEN(tables));
}

TEST(every_line_of_a_table_is_a_row)
{
	static const struct table tables[] = {
		{ "name,cid\n#2 Ape," A "\n12. Mai 2026," B "\n", "A=#2 Ape;B=12. Mai 2026;" },
		{ "name,cid\n- draft," A "\n+1," B "\n", "A=- draft;B=+1;" },
		{ "name,cid\n{x}," A "\n[y](z)," B "\n", "A={x};B=[y](z);" },
		{ "name,cid\n[\"a\"]," A "\n[ ] b," B "\n", "A=[\"a\"];B=[ ] b;" },
		{ "name\tcid\nadded x\t" A "\n\t" B "\n", "A=added x;B=;" },
		{ "name,cid\n\"a\n\"\"b\"\", c\"," A "\n12\" vinyl," B "\n",
		  "A=a\n\"b\", c;B=12\" vinyl;" },
		{ "name,cid\n# done\n,\nx," A "\n", "A=x;" },
		{ "name,cid\n\"a\" \t," A "\n", "A=a;" },
		{ "name,cid\n\"a\" b," A "\n",
		  "line 2, column 1: text behind the closing quotation" },
		{ "name,cid\n\"a," A "\n", "line 2, column 1: this cell has no closing quotation" },
		{ "name,cid\nx," A "\n" B "\n", "line 3, column 1: this row has no CID" },
		{ "name,cid\nx," A "\n{\"cid\":\"" B "\"}\n", "line 3, column 1" },
	};

	check(tables, ARRAY_LEN(tables));
}

TEST(without_headings_a_row_has_a_cid_and_a_name)
{
	static const struct table tables[] = {
		{ A ",site\n#2 Ape," B "\n", "A=site;B=#2 Ape;" },
		{ "\"Photos, 2024\";" A "\n;" B "\n", "A=Photos, 2024;B=;" },
		{ "\"a\nb\"," A "\n", "A=a\nb;" },
		{ "https://" A ".ipfs.dweb.link,My photos\n", "A=My photos;" },
		{ LINK A "?filename=a.png,My photos\n", "A=My photos;" },
		{ "*Photos*," A "\n[x]," B "\n", "A=*Photos*;B=[x];" },
		{ "sep=,\nPhotos," A "\n", "A=Photos;" },
		{ "Photos,bafkreih3k\nx," A "\n", "line 1, column 1: headings, a row or a title" },
		{ A ",indirect\n" B ",recursive\n", "B=;" },
		{ A ",site,10\n", "line 1, column 66: this row has several cells besides the CID" },
		{ A "," B "\n", "line 1, column 61: this row has several CIDs" },
		{ "#2 Ape," A "\n", "a comment or a row?" },
	};

	check(tables, ARRAY_LEN(tables));
}

TEST(a_line_outside_of_tables_has_a_cid_and_a_name)
{
	static const struct table lines[] = {
		{ A " my site, 2024\n", "A=my site, 2024;" },
		{ "My site: " A "\n" B "\n", "A=My site;B=;" },
		{ "12. Mai 2026 " A "\n2. " B "\n", "A=12. Mai 2026;B=;" },
		{ "# Pins\n\n* " A "\n---\n* [a, b](" LINK B ")\n", "A=;B=a, b;" },
		{ "old " A " site # not the new one\n", "A=old site # not the new one;" },
		{ A " # " B "\n", "A=;" },
		{ "1. [a, b](" LINK A ")\n- [ ] [Photos](" LINK B ")\n", "A=a, b;B=Photos;" },
		{ "* [x] " A "\n* Site [[1] page](" LINK B ")\n", "A=;B=Site [1] page;" },
		{ "[" A "](" LINK A ")\n- [" LINK B "](" LINK B ")\n", "A=;B=;" },
		{ A " Direct debit forms\n" B " indirect light\n",
		  "A=Direct debit forms;B=indirect light;" },
		{ A " indirect through " B "\n" B " direct my site\n", "B=my site (direct);" },
		{ "unpinned " A "\n", "a comment or a removed CID" },
		{ "removed " A "\n", "a comment or a removed CID" },
		{ "// " A "\n", "a comment or a removed CID" },
		{ "//" A "\n", "a comment or a removed CID" },
		{ "//\t" A "\n", "a comment or a removed CID" },
		{ A " site " B "\n", "several CIDs in a line" },
		{ A "\nsite\n", "line 2, column 1: \"site\" is not a CID" },
		{ "added " A " 5,\"x\nadded " B " y,\"z\n", "a quotation mark in this line" },
		{ "\033[32m{\"cid\":\"" A "\"}\033[0m\n", "colours for a terminal" },
		{ "QmUfPxYhQT\n" A "\n", "line 1, column 1: \"QmUfPxYhQT\" is not a CID" },
		{ "+\n+" A "\n", "line 1, column 1: \"\" is not a CID" },
	};

	check(lines, ARRAY_LEN(lines));
}

#define NAMED(name) LINK A "?filename=" name

TEST(the_file_name_of_a_link_names_a_pin_without_another_name)
{
	static const struct table lines[] = {
		{ NAMED("Satzung%20M%C3%BCnchen.pdf") "\n", "A=Satzung M\u00fcnchen.pdf;" },
		{ "https://" A ".ipfs.dweb.link/?download=true&filename=a+b%2B&x=1#y\n",
		  "A=a b+;" },
		{ "+" NAMED("a") "\n* <" NAMED("b") ">\n", "A=a;A=b;" },
		{ "[" A "](" NAMED("a%20(1)") ")\n", "A=a (1);" },
		{ "[\"" NAMED("a") "\"]\n", "A=a;" },
		{ "name,link\n," NAMED("a") "\nb," NAMED("a") "\n", "A=a;A=b;" },
		{ "cid,name,thumbnail\n" B ",," NAMED("a") "\n", "B=;" },
		{ NAMED("a") " mine\n[yours](" NAMED("a") ")\n", "A=mine;A=yours;" },
		{ NAMED("100%.txt") "\n" NAMED("5%2") "\n" NAMED("5%25") "\n",
		  "A=100%.txt;A=5%2;A=5%;" },
		{ NAMED("caf%E9") "\n" NAMED("a%00b") "\n" NAMED("") "\n", "A=;A=;A=;" },
		{ LINK A "?myfilename=a\n" LINK A "#?filename=a\n", "A=;A=;" },
	};

	check(lines, ARRAY_LEN(lines));
}

/* The same sheet, saved by LibreOffice 7.4 with several separators and encodings. */
TEST(a_saved_sheet_keeps_its_names)
{
	static const char *const files[] = { "tables/libreoffice-comma.csv",
					     "tables/libreoffice-semicolon.csv",
					     "tables/libreoffice-tab-utf16.csv" };

	for (size_t i = 0; i < ARRAY_LEN(files); i++) {
		struct buf file = vectors_file(files[i]), out = BUF_INIT(0);

		read_table((char *)file.data, file.len, 1, &out);
		assert_string_equal((char *)out.data,
				    "A=#2 Ape;B=12\" vinyl, \"A\"; B;A=M\u00fcnchen\n12. Mai;");
		buf_deinit(&file);
		buf_deinit(&out);
	}
}

/* ---- random tables ---- */

static const char *const words[] = { "#2",       "\"",    ",",     ";", "\t",           "\n",
				     "Mai 2026", "12.",   "-",     "|", "M\u00fcnchen", " ",
				     "a\"b",     "name",  "cid",   "+", "[x]",          "{",
				     "=",        "added", "direct" };

/* A random name without blanks around it, which spreadsheets keep but pinfs removes. */
static void write_name(struct buf *out)
{
	assert_int_equal(buf_str(out, "x"), 0);
	for (uint32_t n = seed_word() % 5; n > 0; n--)
		assert_int_equal(buf_str(out, words[seed_word() % ARRAY_LEN(words)]), 0);
	assert_int_equal(buf_str(out, "y"), 0);
}

static void write_cell(struct buf *out, const char *text, size_t n, char separator)
{
	bool quoted = memchr(text, separator, n) || memchr(text, '\n', n) || memchr(text, '"', n) ||
		      seed_word() % 4 == 0;

	assert_int_equal(buf_append(out, "\"", quoted), 0);
	for (size_t i = 0; i < n; i++) {
		assert_int_equal(buf_byte(out, text[i]), 0);
		assert_int_equal(buf_append(out, "\"", quoted && text[i] == '"'), 0);
	}
	assert_int_equal(buf_append(out, "\"", quoted), 0);
}

/* A table that a CSV writer has written is read back, with any separator and order of columns. */
TEST(a_written_table_is_read_back)
{
	for (int round = 0; round < 3000; round++) {
		char separator = ",;\t|"[seed_word() % 4];
		unsigned at = seed_word() % 3; /* the column of the CID, of 3 */
		bool headings = seed_word() % 4 != 0;
		struct buf table = BUF_INIT(0), want = BUF_INIT(0), got = BUF_INIT(0);

		for (int row = headings ? -1 : 0; row < 4; row++) {
			struct buf name = BUF_INIT(0);
			const char *cid = row % 2 ? B : A;

			write_name(&name);
			for (unsigned i = 0; i < 3; i++) {
				bool is_cid = i == at, is_name = i == (at + 1) % 3;
				const char *text = row < 0  ? is_cid    ? "CID"
							      : is_name ? "Name"
									: "Size"
						   : is_cid ? cid
							    : (char *)name.data;
				size_t n = row < 0 || is_cid ? strlen(text)
					   : is_name         ? name.len
							     : 0;

				write_cell(&table, text, n, separator);
				assert_int_equal(buf_byte(&table, i < 2 ? separator : '\n'), 0);
			}
			if (row >= 0)
				buf_printf(&want, "%s=%.*s;", row % 2 ? "B" : "A", (int)name.len,
					   (char *)name.data);
			buf_deinit(&name);
		}
		read_table((char *)table.data, table.len, seed_word(), &got);
		assert_int_equal(buf_terminate(&want), 0);
		if (strcmp((char *)got.data, (char *)want.data) != 0)
			fail_msg("%.*s: %s", (int)table.len, (char *)table.data, (char *)got.data);
		buf_deinit(&table);
		buf_deinit(&want);
		buf_deinit(&got);
	}
}

int main(void)
{
	return unit_run(seed_start, NULL);
}
