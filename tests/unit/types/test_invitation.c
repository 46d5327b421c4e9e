#include "tests/lib/unit.h"

#include <ctype.h>
#include <errno.h>
#include <string.h>

#include "types/invitation.h"

#define ALICE "12D3KooWD3eckifWpRn9wQpMG9R9hX3sD158z7EqHWmweQAJU5SA"

/* This word was recorded for example(). Later releases have to read it. */
static const char recorded[] =
    "pinfs1absauiaaaebagbafaydqqcikbmga2dqpcaireeyuculbogazdinryhi6d4jcmabebaareibp7i"
    "22thj2ht53c65xyhofkynrrkg4zjg7hdogcpvilhbx5mjtnmnaqbakaeaaubrdraqa4kqmnfygm4znmn"
    "whk43umvzaaaaaab6donul";

static struct invitation parsed;

static const struct invitation *example(void)
{
	static const char address[] = "/ip4/10.1.0.10/tcp/9096";
	static struct invitation invitation;

	invitation = (struct invitation){ .has_secret = true,
					  .is_private = true,
					  .merges = true,
					  .n_addresses = 1,
					  .cluster_name = "ipfs-cluster",
					  .trusts_all = true };
	for (size_t i = 0; i < sizeof(invitation.secret); i++)
		invitation.secret[i] = (uint8_t)i;
	assert_int_equal(peerid_parse(ALICE, strlen(ALICE), &invitation.peer, NULL), 0);
	assert_int_equal(multiaddr_parse(address, strlen(address), invitation.addresses, NULL), 0);
	return &invitation;
}

static int parse(const char *text, struct err *e)
{
	return invitation_parse(text, strlen(text), &parsed, e);
}

static void assert_is_example(const char *text)
{
	struct buf again = BUF_INIT(0);

	assert_int_equal(parse(text, NULL), 0);
	assert_int_equal(invitation_format(&parsed, &again), 0);
	assert_int_equal(buf_terminate(&again), 0);
	assert_string_equal((const char *)again.data, recorded);
	buf_deinit(&again);
}

TEST(the_word_of_an_invitation_does_not_change)
{
	struct buf word = BUF_INIT(0);

	assert_int_equal(invitation_format(example(), &word), 0);
	assert_int_equal(buf_terminate(&word), 0);
	assert_string_equal((const char *)word.data, recorded);
	assert_is_example(recorded);
	assert_memory_equal(parsed.secret, example()->secret, sizeof(parsed.secret));
	assert_true(parsed.is_private && parsed.merges && parsed.trusts_all && !parsed.is_raft);
	assert_string_equal(parsed.cluster_name, "ipfs-cluster");
	buf_deinit(&word);
}

TEST(a_contact_is_an_address_with_the_id_of_a_member)
{
	static const char *const texts[] = { "/ip4/192.0.2.7/tcp/9096/p2p/" ALICE,
					     "/ip4/192.0.2.7/tcp/9096", "/p2p/" ALICE };
	static struct invitation sent;

	for (size_t i = 0; i < sizeof(texts) / sizeof(*texts); i++) {
		struct buf word = BUF_INIT(0);

		sent = *example();
		sent.n_contacts = 1;
		assert_int_equal(multiaddr_parse(texts[i], strlen(texts[i]), sent.contacts, NULL),
				 0);
		assert_int_equal(invitation_format(&sent, &word), 0);
		assert_int_equal(buf_terminate(&word), 0);
		assert_int_equal(parse((const char *)word.data, NULL), i == 0 ? 0 : -EBADMSG);
		assert_true(i > 0 || multiaddr_equal(parsed.contacts, sent.contacts));
		buf_deinit(&word);
	}
}

TEST(the_largest_invitation_is_read_again)
{
	static struct invitation large;
	struct buf word = BUF_INIT(0);

	large = *example();
	large.has_secret = large.trusts_all = false;
	large.is_raft = true;
	memset(large.cluster_name, 'x', INVITATION_NAME_MAX);
	while (large.n_addresses < INVITATION_ADDRESSES_MAX)
		large.addresses[large.n_addresses++] = large.addresses[0];
	while (large.n_trusted < INVITATION_TRUSTED_MAX)
		large.trusted[large.n_trusted++] = large.peer;
	assert_int_equal(invitation_format(&large, &word), 0);
	assert_int_equal(invitation_parse((const char *)word.data, word.len, &parsed, NULL), 0);
	assert_true(parsed.is_raft && !parsed.has_secret && !parsed.trusts_all);
	assert_int_equal(parsed.n_addresses, INVITATION_ADDRESSES_MAX);
	assert_int_equal(parsed.n_trusted, INVITATION_TRUSTED_MAX);
	assert_string_equal(parsed.cluster_name, large.cluster_name);
	buf_deinit(&word);
}

TEST(an_invitation_survives_chats_and_mail)
{
	/* They are a line break, a quoted mail, a soft break of quoted-printable, a shell's
	 * continuation, a hyphen, a space without width, a soft hyphen, and a no-break space. */
	static const char *const breaks[] = { "\n",  "\r\n> > ", "=\r\n",  " \\\n  ",
					      "-\n", "\u200b",   "\u00ad", "\u00a0" };

	for (size_t i = 0; i < sizeof(breaks) / sizeof(*breaks); i++) {
		struct buf mail = BUF_INIT(0);

		buf_str(&mail, "Hi! On pinfs2, in ~/pinfs1/src:\n> `./run --join \u201c");
		for (size_t at = 0; recorded[at]; at++) {
			buf_byte(&mail, (uint8_t)(i % 2 ? toupper(recorded[at]) : recorded[at]));
			if (at % (i + 3) == 0)
				buf_str(&mail, breaks[i]);
		}
		buf_str(&mail, "\u201d`\n\nSent from my phone");
		buf_terminate(&mail);
		assert_is_example((const char *)mail.data);
		buf_deinit(&mail);
	}
}

TEST(each_wrong_character_is_noticed)
{
	for (size_t at = 0; recorded[at]; at++) {
		char word[sizeof(recorded)];

		memcpy(word, recorded, sizeof(word));
		word[at] = word[at] == 'a' ? 'b' : 'a';
		assert_true(parse(word, NULL) < 0);
	}
}

TEST(an_invitation_without_its_end_is_cut)
{
	for (size_t n = strlen("pinfs1"); n < strlen(recorded); n++) {
		assert_int_equal(invitation_parse(recorded, n, &parsed, NULL), -ENODATA);
		assert_true(invitation_is_cut(recorded, n));
	}
	assert_false(invitation_is_cut(recorded, strlen(recorded)));
	assert_false(invitation_is_cut("pinfs", strlen("pinfs")));
}

TEST(an_error_names_the_cause_and_no_part_of_the_invitation)
{
	static char huge[INVITATION_INPUT_MAX + 1];
	char word[sizeof(recorded)];
	struct err e = { 0 };

	assert_int_equal(parse("12D3KooW", &e), -ENOENT);
	assert_non_null(strstr(e.msg, "peers/invite"));
	assert_int_equal(invitation_parse(huge, sizeof(huge), &parsed, &e), -EFBIG);

	memcpy(word, recorded, sizeof(word));
	word[strlen("pinfs")] = '2';
	assert_int_equal(parse(word, &e), -ENOTSUP);
	assert_non_null(strstr(e.msg, "version 2"));

	memcpy(word, recorded, sizeof(word));
	word[40] = '0';
	assert_int_equal(parse(word, &e), -EBADMSG);
	word[20] = '\0';
	assert_null(strstr(e.msg, word + 10));
}
