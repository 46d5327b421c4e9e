// Loads modules of the web page in node. The first argument of the program is the project's folder.
import { cpSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

/** Imports a copy, because node takes a file with the suffix .js for a module only beside such a package.json. */
export async function load(name) {
	const folder = mkdtempSync(join(tmpdir(), 'pinfs-page-'));

	try {
		cpSync(join(process.argv[2], 'http/web'), folder, { recursive: true });
		writeFileSync(join(folder, 'package.json'), '{"type":"module"}');
		return await import(join(folder, name));
	} finally {
		rmSync(folder, { recursive: true });
	}
}
