#include "http/tls.h"

#include <errno.h>
#include <gnutls/gnutls.h>
#include <stdlib.h>
#include <string.h>

#include "util/path.h"

#define PEM_BYTES_MAX (1u << 20)

static int read_text(const char *folder, const char *name, struct buf *out, struct err *e)
{
	char *path = name[0] == '/' ? strdup(name) : path_join(folder, name);
	int r = path ? path_read(path, PEM_BYTES_MAX, out, e) : -ENOMEM;

	free(path);
	return r < 0 ? r : buf_terminate(out);
}

int http_tls_read(const struct http_config *config, const char *folder, struct http_tls *tls,
		  struct err *e)
{
	const char *key_file = config->ssl_key_file ? config->ssl_key_file : "",
		   *certificate_file = config->ssl_cert_file ? config->ssl_cert_file : "";
	int r;

	*tls = (struct http_tls){ BUF_INIT(0), BUF_INIT(0) };
	if (!*key_file != !*certificate_file)
		return err_set(e, -EINVAL, "%s is not set, which TLS requires",
			       *key_file ? "ssl_cert_file" : "ssl_key_file");
	if (!*key_file)
		return 0;
	r = read_text(folder, key_file, &tls->key, e);
	return r < 0 ? r : read_text(folder, certificate_file, &tls->certificate, e);
}

void http_tls_deinit(struct http_tls *tls)
{
	buf_wipe(&tls->key);
	buf_deinit(&tls->certificate);
}

/* libmicrohttpd passes the texts to the same function of GnuTLS. */
static int check_pair(const struct http_tls *tls, struct err *e)
{
	const gnutls_datum_t key = { tls->key.data, (unsigned)tls->key.len };
	const gnutls_datum_t certificate = { tls->certificate.data,
					     (unsigned)tls->certificate.len };
	gnutls_certificate_credentials_t credentials;
	int r;

	if (gnutls_certificate_allocate_credentials(&credentials) < 0)
		return err_sys(e, -ENOMEM, "cannot check the certificate");
	r = gnutls_certificate_set_x509_key_mem(credentials, &certificate, &key,
						GNUTLS_X509_FMT_PEM);
	gnutls_certificate_free_credentials(credentials);
	return r < 0 ? err_set(e, -EINVAL, HTTP_TLS_INVALID) : 0;
}

int http_tls_check(const struct http_config *config, const char *folder, struct err *e)
{
	struct http_tls tls;
	int r = http_tls_read(config, folder, &tls, e);

	if (r == 0 && tls.key.data)
		r = check_pair(&tls, e);
	http_tls_deinit(&tls);
	return r;
}
