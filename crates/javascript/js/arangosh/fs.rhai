//! arangosh's module `fs`. Errors are those of the built-in functions of `fs`: ArangoErrors, such as 14 for a missing
//! file.
//!
//! ```rhai
//! import "arangosh/fs" as files;
//! let file = files::join([fs::temp_dir(), "notes.txt"]);
//! files::write(file, "text");
//! assert::equal(files::read(file), "text");
//! ```

import "<stdlib>/arangosh/support/values" as values;

export const pathSeparator = fs::SEPARATOR;

/// Joins paths, and resolves `.` and `..`.
///
/// `fs::join(rest: List) -> string`
fn join(rest) { fs::join(js::plain(rest)) }

/// Joins paths to a directory, such that the result cannot be outside that directory.
///
/// `fs::safeJoin(rest: List) -> string`
fn safeJoin(rest) { js::reduce(rest, |base, relative| fs::safe_join(base, relative)) }

/// Resolves `.` and `..` in a path.
///
/// `fs::normalize(path: string) -> string`
fn normalize(path) { fs::normalize(path) }

/// Makes a path absolute.
///
/// `fs::makeAbsolute(path: string) -> string`
fn makeAbsolute(path) { fs::absolute(path) }

/// Doubles the backslashes in a path, for use in a regular expression.
///
/// `fs::escapePath(path: string) -> string`
fn escapePath(path) { js::join(path.split("\\"), "\\\\") }

/// Returns the home directory.
///
/// `fs::home() -> string`
fn home() { fs::home_dir() }

/// Returns the temporary directory of the run.
///
/// `fs::getTempPath() -> string`
fn getTempPath() { fs::temp_dir() }

/// Returns a new path below the temporary directory, and creates the file if asked to.
///
/// `fs::getTempFile(directory?: string, create?: boolean) -> string`
fn getTempFile() { getTempFile((), ()) }
fn getTempFile(directory) { getTempFile(directory, ()) }
fn getTempFile(directory, create) { fs::temp_file(values::given_or(directory, ""), js::truthy(create)) }

/// Returns whether a path exists.
///
/// `fs::exists(path: string) -> boolean`
fn exists(path) { fs::exists(js::text(path)) }

/// Same as `exists`.
///
/// `fs::existsSync(path: string) -> boolean`
fn existsSync(path) { fs::exists(js::text(path)) }

/// Returns whether a path exists and is not a directory.
///
/// `fs::isFile(path: string) -> boolean`
fn isFile(path) { fs::is_file(js::text(path)) }

/// Returns whether a path is a directory.
///
/// `fs::isDirectory(path: string) -> boolean`
fn isDirectory(path) { fs::is_dir(js::text(path)) }

/// Returns the size of a file in bytes.
///
/// `fs::size(path: string) -> integer`
fn size(path) { fs::size(path) }

/// Returns when a file was last modified, in whole Unix seconds.
///
/// `fs::mtime(path: string) -> integer`
fn mtime(path) { fs::mtime(path).floor().to_int() }

/// Returns the Adler-32 checksum of a file.
///
/// `fs::adler32(path: string) -> integer`
fn adler32(path) { fs::adler32(path) }

/// Lists the names in a directory, sorted; none if it is missing or a file.
///
/// `fs::list(path: string) -> List`
fn list(path) { js::list(if fs::is_dir(path) { fs::list(path) } else { [] }) }

/// Lists the names in a directory, sorted.
///
/// `fs::readdirSync(path: string) -> List`
fn readdirSync(path) { js::list(fs::list(path)) }

/// Lists the relative paths of everything below a directory, after an empty one for the directory itself.
///
/// `fs::listTree(path: string) -> List`
fn listTree(path) { js::list([""] + if fs::is_dir(path) { fs::list_tree(path) } else { [] }) }

/// Reads a file.
///
/// `fs::read(path: string) -> string`
fn read(path) { fs::read(path, #{ lossy: true, keep_mark: true }) }

/// Reads a file as a string or as a buffer.
///
/// `fs::readFileSync(path: string, encoding?: any) -> string | Buffer`
///
/// `encoding` is an encoding that `js::buffer` accepts, or an object with one. Without it, the result is a buffer.
fn readFileSync(path) { readBuffer(path) }
fn readFileSync(path, encoding) {
    let name = encoding_name(encoding);
    if name == () { readBuffer(path) } else { readBuffer(path).toString(name) }
}

/// Reads a file into a buffer, which can be passed to `write` or used as a request body.
///
/// `fs::readBuffer(path: string) -> Buffer`
fn readBuffer(path) { js::value(fs::read_blob(path)) }

/// Reads a file and encodes it as base64.
///
/// `fs::read64(path: string) -> string`
fn read64(path) { crypto::base64_encode(fs::read_blob(path)) }

/// Reads a file, and unpacks it if it begins like gzip.
///
/// `fs::readGzip(path: string) -> string`
fn readGzip(path) {
    let is_compressed = crypto::hex_encode(fs::read_blob(path).extract(0, 2)) == "1f8b";
    if is_compressed { fs::read_gzip(path, #{ lossy: true, keep_mark: true }) } else { read(path) }
}

/// Writes a file; with `flush` it waits until the data is on disk.
///
/// `fs::write(path: string, content: any, flush?: boolean) -> boolean`
fn write(path, content) { write(path, content, ()) }
fn write(path, content, flush) {
    fs::write(path, content_of(content), #{ "sync": js::truthy(flush) });
    true
}

/// Writes a file.
///
/// `fs::writeFileSync(path: string, content: any, encoding?: any) -> boolean`
///
/// `encoding` is as for `readFileSync`.
fn writeFileSync(path, content) { writeFileSync(path, content, ()) }
fn writeFileSync(path, content, encoding) {
    write(path, if js::is_string(content) { js::buffer(content, encoding_name(encoding)) } else { content })
}

/// Appends to a file, which is created if it is missing.
///
/// `fs::append(path: string, content: any) -> boolean`
fn append(path, content) {
    fs::append(path, content_of(content));
    true
}

/// Same as `append`.
///
/// `fs::appendFileSync(path: string, content: any) -> boolean`
fn appendFileSync(path, content) { append(path, content) }

/// Copies a file.
///
/// `fs::copyFile(from: string, to: string) -> ()`
fn copyFile(from, to) { fs::copy_file(from, to); }

/// Copies a directory with its content.
///
/// `fs::copyRecursive(from: string, to: string) -> ()`
fn copyRecursive(from, to) { fs::copy_dir(from, to); }

/// Moves a file or a directory.
///
/// `fs::move(from: string, to: string) -> ()`
fn move(from, to) { fs::rename(from, to); }

/// Creates a symbolic link.
///
/// `fs::linkFile(target: string, link: string) -> ()`
fn linkFile(target, link) { fs::symlink(target, link); }

/// Sets the permission bits of a file, given as octal digits.
///
/// `fs::chmod(path: string, mode: string) -> boolean`
fn chmod(path, mode) { fs::set_mode(path, mode); true }

/// Removes a file.
///
/// `fs::remove(path: string) -> ()`
fn remove(path) { fs::remove_file(path); }

/// Same as `remove`.
///
/// `fs::unlinkSync(path: string) -> ()`
fn unlinkSync(path) { fs::remove_file(path); }

/// Creates a directory in an existing one.
///
/// `fs::makeDirectory(path: string) -> ()`
fn makeDirectory(path) { fs::create_dir(path); }

/// Same as `makeDirectory`.
///
/// `fs::mkdirSync(path: string) -> ()`
fn mkdirSync(path) { fs::create_dir(path); }

/// Creates a directory and its missing parents.
///
/// `fs::makeDirectoryRecursive(path: string) -> ()`
fn makeDirectoryRecursive(path) { fs::create_dir_all(path); }

/// Removes an empty directory.
///
/// `fs::removeDirectory(path: string) -> ()`
fn removeDirectory(path) { fs::remove_dir(path); }

/// Removes a directory with its content; without `force` only below the temporary directory.
///
/// `fs::removeDirectoryRecursive(path: string, force?: boolean) -> ()`
fn removeDirectoryRecursive(path) { removeDirectoryRecursive(path, ()) }
fn removeDirectoryRecursive(path, force) { fs::remove_dir_all(path, js::truthy(force)); }

/// Packs files of a directory into a new zip archive.
///
/// `fs::zipFile(archive: string, directory: string, names: List, password?: string) -> boolean`
fn zipFile(archive, directory, names) { zipFile(archive, directory, names, ()) }
fn zipFile(archive, directory, names, password) {
    let names = js::plain(names);
    if js::truthy(password) { fs::zip(archive, directory, names, password) } else { fs::zip(archive, directory, names) }
    true
}

/// Unpacks a zip archive into a directory.
///
/// `fs::unzipFile(archive, directory, skipPaths?: boolean, overwrite?: boolean, password?: string) -> boolean`
fn unzipFile(archive, directory) { unzipFile(archive, directory, (), (), ()) }
fn unzipFile(archive, directory, skipPaths) { unzipFile(archive, directory, skipPaths, (), ()) }
fn unzipFile(archive, directory, skipPaths, overwrite) { unzipFile(archive, directory, skipPaths, overwrite, ()) }
fn unzipFile(archive, directory, skipPaths, overwrite, password) {
    let options = #{ flatten: js::truthy(skipPaths), overwrite: js::truthy(overwrite), password: password };
    fs::unzip(archive, directory, values::members(options));
    true
}

/// Reads output of a program that was started with pipes; empty at its end.
///
/// `fs::readPipe(pid: integer) -> string`
fn readPipe(pid) { process::read_pipe(pid) }

/// Writes to the input of a program that was started with pipes.
///
/// `fs::writePipe(pid: integer, text: string) -> boolean`
fn writePipe(pid, text) { process::write_pipe(pid, text) }

/// Closes a program's output pipe if `read` is true, and its input pipe otherwise.
///
/// `fs::closePipe(pid: integer, read: boolean) -> ()`
fn closePipe(pid, read) { process::close_pipe(pid, if js::truthy(read) { "read" } else { "write" }); }

private fn content_of(content) {
    if js::instance_of(content, "Buffer") { js::plain(content) } else { js::text(content) }
}

/// `encoding` is a name, or an object with one.
private fn encoding_name(encoding) {
    if type_of(encoding) == "string" { encoding } else { values::options(encoding, ["encoding"])?.encoding }
}
