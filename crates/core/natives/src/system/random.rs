//! `random`: random numbers, strings and choices. Only `bytes`, `salt`, `uuid_v4` and `nonce` suit secrets.

use std::collections::VecDeque;
use std::sync::Mutex;
use std::time::SystemTime;

use agencysh_runtime::argument::integer_in_range;
use agencysh_runtime::prelude::*;
use agencysh_runtime::random::{secure_bytes, secure_generator, seed_generator, with_generator};
use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use rand::RngExt;
use rand::rngs::StdRng;
use rand::seq::SliceRandom;

const MAX_LENGTH: INT = 65_536;
const DIGITS: &[u8] = b"0123456789";
const ALPHANUMERIC: &[u8] = b"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789";
const SALT: &[u8] = b"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789!@#$%^&*(){}[]:;<>,.?/|";
/// Length of a nonce: 12 bytes in base64.
const NONCE_LENGTH: usize = 16;
/// Number of recorded nonces per run; the oldest are dropped first.
const MAX_NONCES: usize = 65_536;

/// Recorded nonces of a run, oldest first.
#[derive(Default)]
struct Nonces(Mutex<VecDeque<String>>);

fn draw_string(generator: &mut StdRng, length: usize, alphabet: &[u8]) -> String {
    (0..length)
        .map(|_| char::from(alphabet[generator.random_range(0..alphabet.len())]))
        .collect()
}

fn random_string(run: &Run, length: INT, alphabet: &[u8]) -> Result<String> {
    let length = integer_in_range(length, 1, MAX_LENGTH, "length")?;
    with_generator(run, |generator| draw_string(generator, length, alphabet))
}

#[natives("random")]
pub(crate) mod natives {
    /// Returns a random integer from -2147483648 to 2147483647, never 0.
    ///
    /// `random::int32() -> integer`
    ///
    /// Errors: `random.unavailable` when the system has no random source.
    /// arangosh equivalent: `SYS_RAND`, `crypto.rand()`.
    ///
    /// ```rhai
    /// let order = #{ number: random::int32() };
    /// ```
    fn int32(run: &Run) -> Result<INT> {
        with_generator(run, |generator| {
            loop {
                let number: i32 = generator.random();
                if number != 0 {
                    return number.into();
                }
            }
        })
    }

    /// Returns a random integer between two bounds, both included.
    ///
    /// `random::range(min: integer, max: integer) -> integer`
    ///
    /// Errors: `argument.invalid` when `min` is above `max`; `random.unavailable`.
    /// arangosh equivalent: `_.random(min, max)`; `Math.floor(Math.random() * n)` is `random::range(0, n - 1)`.
    ///
    /// ```rhai
    /// let shards = random::range(1, 9);
    /// assert(shards >= 1 && shards <= 9);
    /// ```
    fn range(run: &Run, min: INT, max: INT) -> Result<INT> {
        ensure!(min <= max, "min {min} is above max {max}");
        with_generator(run, |generator| generator.random_range(min..=max))
    }

    /// Returns a random float from 0 (included) to 1 (excluded), with 53 random bits.
    ///
    /// `random::float() -> float`
    ///
    /// Errors: `random.unavailable` when the system has no random source.
    /// arangosh equivalent: `Math.random()`.
    ///
    /// ```rhai
    /// if random::float() < 0.1 {
    ///     print("one run in ten gets here");
    /// }
    /// ```
    fn float(run: &Run) -> Result<FLOAT> {
        with_generator(run, StdRng::random)
    }

    /// Returns a string of random decimal digits.
    ///
    /// `random::digits(length: integer) -> string`
    ///
    /// The result is determined by the seed, which a failed run prints. Use `salt` or `bytes` for secrets.
    ///
    /// `length` is 1 to 65536.
    /// Errors: `argument.invalid` for another length.
    /// arangosh equivalent: `SYS_GEN_RANDOM_NUMBERS`, `crypto.genRandomNumbers(length)`.
    ///
    /// ```rhai
    /// let pin = random::digits(6);
    /// assert::equal(pin.len, 6);
    /// ```
    fn digits(run: &Run, length: INT) -> Result<String> {
        random_string(run, length, DIGITS)
    }

    /// Returns a string of random letters (`a-z`, `A-Z`) and digits.
    ///
    /// `random::alphanumeric(length: integer) -> string`
    ///
    /// The result is determined by the seed, which a failed run prints. Use `salt` or `bytes` for secrets.
    ///
    /// `length` is 1 to 65536.
    /// Errors: `argument.invalid` for another length.
    /// arangosh equivalent: `SYS_GEN_RANDOM_ALPHA_NUMBERS`, `crypto.genRandomAlphaNumbers(length)`.
    ///
    /// ```rhai
    /// let collection_name = "orders_" + random::alphanumeric(8);
    /// assert::equal(collection_name.len, 15);
    /// ```
    fn alphanumeric(run: &Run, length: INT) -> Result<String> {
        random_string(run, length, ALPHANUMERIC)
    }

    /// Returns a cryptographically random string of letters, digits and punctuation.
    ///
    /// `random::salt(length: integer) -> string`
    ///
    /// `length` is 1 to 65536; `random::seed` has no effect.
    /// Errors: `argument.invalid` for another length.
    /// arangosh equivalent: `SYS_GEN_RANDOM_SALT`, `crypto.genRandomSalt(length)`.
    ///
    /// ```rhai
    /// let salt = random::salt(16);
    /// let hash = crypto::sha256(salt + "password");
    /// assert::equal(salt.len, 16);
    /// ```
    fn salt(run: &Run, length: INT) -> Result<String> {
        let length = integer_in_range(length, 1, MAX_LENGTH, "length")?;
        Ok(draw_string(&mut secure_generator(run)?, length, SALT))
    }

    /// Returns cryptographically random bytes.
    ///
    /// `random::bytes(length: integer) -> blob`
    ///
    /// `length` is 0 to 65536; `random::seed` has no effect.
    /// Errors: `argument.invalid` for another length.
    /// arangosh equivalent: `crypto.genRandomBytes(length)`.
    ///
    /// ```rhai
    /// let key = crypto::hex_encode(random::bytes(32));
    /// assert::equal(key.len, 64);
    /// ```
    fn bytes(run: &Run, length: INT) -> Result<Blob> {
        secure_bytes(run, integer_in_range(length, 0, MAX_LENGTH, "length")?)
    }

    /// Returns a random UUID (version 4) in lower case.
    ///
    /// `random::uuid_v4() -> string`
    ///
    /// `random::seed` has no effect.
    /// Errors: `random.unavailable` when the system has no random source.
    /// arangosh equivalent: `crypto.uuidv4()`.
    ///
    /// ```rhai
    /// let client_id = random::uuid_v4();
    /// assert::equal(client_id.len, 36);
    /// ```
    fn uuid_v4(run: &Run) -> Result<String> {
        // The conversion to an array cannot fail, since there are exactly 16 bytes.
        let bytes = secure_bytes(run, 16)?.try_into().unwrap_or_default();
        Ok(uuid::Builder::from_random_bytes(bytes).into_uuid().to_string())
    }

    /// Returns a nonce: 16 base64url characters for the Unix time and eight random bytes.
    ///
    /// `random::nonce() -> string`
    ///
    /// Errors: `random.unavailable` when the system has no random source.
    /// arangosh equivalent: `SYS_CREATE_NONCE`, `crypto.createNonce()`.
    ///
    /// ```rhai
    /// let nonce = random::nonce();
    /// assert(random::check_nonce(nonce));
    /// ```
    fn nonce(run: &Run) -> Result<String> {
        let now = run
            .control
            .environment()
            .system_now()
            .duration_since(SystemTime::UNIX_EPOCH)
            .unwrap_or_default();

        // These are the low 32 bits of the time.
        let mut bytes = now.as_secs().to_be_bytes()[4..].to_vec();
        bytes.extend(secure_bytes(run, 8)?);
        Ok(URL_SAFE_NO_PAD.encode(bytes))
    }

    /// Returns whether a nonce is new in this run, and records it.
    ///
    /// `random::check_nonce(nonce: string) -> boolean`
    ///
    /// `nonce` has 16 base64url characters. Only the last 65536 nonces are recorded.
    /// Errors: `argument.invalid` for another format.
    /// arangosh equivalent: `SYS_CHECK_AND_MARK_NONCE`, `crypto.checkAndMarkNonce(nonce)`.
    ///
    /// ```rhai
    /// let nonce = random::nonce();
    /// assert::equal(random::check_nonce(nonce), true);
    /// assert::equal(random::check_nonce(nonce), false);
    /// ```
    fn check_nonce(run: &Run, nonce: &str) -> Result<bool> {
        let is_valid = nonce.len() == NONCE_LENGTH
            && nonce
                .bytes()
                .all(|byte| byte.is_ascii_alphanumeric() || b"-_".contains(&byte));
        ensure!(is_valid, "a nonce has {NONCE_LENGTH} base64url characters");

        let nonces = run.extension::<Nonces>();
        let mut seen = lock(&nonces.0);
        if seen.iter().any(|known| known == nonce) {
            return Ok(false);
        }

        if seen.len() == MAX_NONCES {
            seen.pop_front();
        }
        seen.push_back(nonce.to_owned());
        Ok(true)
    }

    /// Returns a random element of an array.
    ///
    /// `random::choose(list: array) -> any`
    ///
    /// Errors: `argument.invalid` for an empty array.
    /// arangosh equivalent: `_.sample(list)`.
    ///
    /// ```rhai
    /// let victim = random::choose(["dbserver1", "dbserver2", "dbserver3"]);
    /// print(`${victim} is next`);
    /// ```
    fn choose(run: &Run, mut list: Array) -> Result<Dynamic> {
        ensure!(!list.is_empty(), "cannot choose from an empty array");
        with_generator(run, |generator| list.swap_remove(generator.random_range(0..list.len())))
    }

    /// Returns random elements of an array, each position at most once.
    ///
    /// `random::sample(list: array, size: integer) -> array`
    ///
    /// `size` is at least 0; if it exceeds the length, all elements are returned.
    /// Errors: `argument.invalid` for a negative size.
    /// arangosh equivalent: `_.sampleSize(list, size)`.
    ///
    /// ```rhai
    /// let victims = random::sample(["dbserver1", "dbserver2", "dbserver3"], 2);
    /// assert::equal(victims.len, 2);
    /// ```
    fn sample(run: &Run, mut list: Array, size: INT) -> Result<Array> {
        let size = integer_in_range(size, 0, INT::MAX, "size")?;
        with_generator(run, |generator| list.shuffle(generator))?;
        list.truncate(size);
        Ok(list)
    }

    /// Returns the elements of an array in random order.
    ///
    /// `random::shuffle(list: array) -> array`
    ///
    /// Errors: `random.unavailable` when the system has no random source.
    /// arangosh equivalent: `_.shuffle(list)`.
    ///
    /// ```rhai
    /// for server in random::shuffle(["dbserver1", "dbserver2", "dbserver3"]) {
    ///     print(`${server} is next`);
    /// }
    /// ```
    fn shuffle(run: &Run, mut list: Array) -> Result<Array> {
        with_generator(run, |generator| list.shuffle(generator))?;
        Ok(list)
    }

    /// Returns the seed of this run, however many numbers have been drawn.
    ///
    /// `random::current_seed() -> integer`
    ///
    /// A host without a seed returns a random number, which is the same at each call.
    ///
    /// ```rhai
    /// random::seed(7);
    /// random::float();
    /// assert::equal(random::current_seed(), 7);
    /// ```
    fn current_seed(run: &Run) -> Result<INT> {
        Ok(agencysh_runtime::random::current_seed(run).cast_signed())
    }

    /// Seeds the random numbers of this run, so that they can be repeated.
    ///
    /// `random::seed(number: integer) -> ()`
    ///
    /// `bytes`, `uuid_v4`, `salt` and `nonce` stay unpredictable, except in a simulated run.
    ///
    /// ```rhai
    /// random::seed(7);
    /// let first = random::digits(10);
    /// random::seed(7);
    /// assert::equal(random::digits(10), first);
    /// ```
    fn seed(run: &Run, number: INT) -> Result<()> {
        seed_generator(run, number.cast_unsigned());
        Ok(())
    }
}
