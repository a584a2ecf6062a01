//! Reads of large values: the response is deserialized straight into the caller's type.

use agencysh_store::json;
use serde::de::DeserializeSeed;

use super::{AgencyClient, Result, WRONG_RESULT_COUNT};
use crate::http::Response;

impl AgencyClient {
    /// As [`AgencyClient::find`], but deserializes the result with `seed`. Also returns the size of its JSON in bytes.
    ///
    /// `seed` must limit the nesting depth: the parser does not.
    ///
    /// # Errors
    /// As [`AgencyClient::find`]. If `seed` rejects the result, that counts as an invalid response.
    pub fn find_into<T>(
        &self,
        paths: &[&str],
        seed: impl for<'de> DeserializeSeed<'de, Value = T>,
    ) -> Result<(T, usize)> {
        let response = self.send_find(paths)?;
        self.learn_servers(paths, &response);

        // The result is the only element of an array.
        let result = response.body.trim_ascii().strip_prefix(b"[");
        let result = result.and_then(|result| result.strip_suffix(b"]"));
        let result = result.ok_or_else(|| response.rejected_or_invalid(WRONG_RESULT_COUNT))?;
        Ok((self.deserialize(&response, result, seed)?, result.len()))
    }

    /// As [`AgencyClient::state`], but deserializes the response with `seed`.
    ///
    /// `seed` must limit the nesting depth: the parser does not.
    ///
    /// # Errors
    /// As [`AgencyClient::state`]. If `seed` rejects the body, that counts as an invalid response.
    pub fn state_into<T>(&self, agent: Option<&str>, seed: impl for<'de> DeserializeSeed<'de, Value = T>) -> Result<T> {
        let response = self.send_state_request(agent)?;
        self.deserialize(&response, &response.body, seed)
    }

    /// Deserializes `text`, which is all or part of the body of `response`. If this fails in a run that has been
    /// stopped, the stop is reported instead of an invalid response.
    fn deserialize<T>(
        &self,
        response: &Response,
        text: &[u8],
        seed: impl for<'de> DeserializeSeed<'de, Value = T>,
    ) -> Result<T> {
        response.check_value_count()?;
        json::deserialize(text, seed).map_err(|error| match self.inner.control.check() {
            Err(stop) => stop.into(),
            Ok(()) => response.rejected_or_invalid(&error.to_string()),
        })
    }
}
