#!/usr/bin/env perl
# identity.pl TEXT: prints the peer ID and the private key of the Ed25519 identity that TEXT determines.
use strict;
use warnings;
use Digest::SHA qw(sha256);
use IPC::Open2;
use MIME::Base64;

sub public_key {
	my ($seed) = @_;
	my $pid = open2(my $from, my $to, qw(openssl pkey -inform DER -outform DER -pubout));
	print $to pack("H*", "302e020100300506032b657004220420"), $seed; # PKCS #8
	close $to;
	my $der = do { local $/; <$from> };
	waitpid $pid, 0;
	die "openssl has failed\n" if $?;
	return substr $der, -32;
}

# The bytes must begin with exactly one zero, as a peer ID does.
sub base58 {
	my @alphabet = grep { !/[0OIl]/ } 0 .. 9, "A" .. "Z", "a" .. "z";
	my @digits; # the least significant one first
	for my $carry (map { ord } split //, shift) {
		for my $digit (@digits) {
			$carry += $digit * 256;
			($digit, $carry) = ($carry % 58, int($carry / 58));
		}
		for (; $carry > 0; $carry = int($carry / 58)) {
			push @digits, $carry % 58;
		}
	}
	return join "", @alphabet[0, reverse @digits];
}

my $seed = sha256($ARGV[0]);
my $public = public_key($seed);
print base58("\x00\x24\x08\x01\x12\x20$public"), " ", encode_base64("\x08\x01\x12\x40$seed$public", ""), "\n";
