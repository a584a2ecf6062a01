//! The names of variables and members.

use agencysh_js::objects::private_members;

use super::expressions::unescape;
use super::{AstBuilder, FlatNode, named_children};

impl AstBuilder<'_> {
    /// The name that an identifier stands for: `\u0061b` and `\u{61}b` are `ab`.
    pub(super) fn identifier(&self, node: FlatNode<'_>) -> String {
        let mut parts = self.source[node.byte_range()].split('\\');
        let mut name = parts.next().unwrap_or_default().to_owned();
        for part in parts {
            // Each part starts with an escape, which ends at its brace or after four digits.
            let length = part.find('}').map_or("u0000".len(), |brace| brace + 1);
            let (escape, rest) = part.split_at_checked(length).unwrap_or((part, ""));
            name.push_str(&unescape(escape));
            name.push_str(rest);
        }
        name
    }

    /// The key of a member. That of `#name` includes the innermost class that declares this name.
    pub(super) fn member_name(&self, node: FlatNode<'_>) -> String {
        let name = self.identifier(node);
        if node.kind() != "private_property_identifier" {
            return name;
        }

        let mut ancestors = std::iter::successors(node.parent(), FlatNode::parent);
        let body = ancestors.find(|body| body.kind() == "class_body" && self.declares_member(*body, &name));
        let class = body.and_then(|body| body.parent()).unwrap_or(node);
        let owner = match class.child_by_field_name("name") {
            Some(owner) => self.identifier(owner),
            // An anonymous class is identified by its offset.
            None => class.byte_range().start.to_string(),
        };
        private_members::key(&owner, &name)
    }

    fn declares_member(&self, body: FlatNode<'_>, name: &str) -> bool {
        named_children(body).into_iter().any(|member| {
            let key = member
                .child_by_field_name("name")
                .or_else(|| member.child_by_field_name("property"));
            key.is_some_and(|key| self.identifier(key) == name)
        })
    }
}
