// SPDX-License-Identifier: GPL-2.0-or-later
#include "json/stored.h"

#include "json/scanner.h"

namespace coracle::json {

Result<Node> parse_stored(Tree& tree, std::string_view text) {
  Scanner scanner(Inside::arena(&tree) = Arena(), text, nullptr);
  scanner.read_as_stored();
  const Result<Item*> root = scanner.document();
  if (!root) return tree.parse(text);  // which repairs UTF-8, or says what is wrong
  Inside::root(tree) = *root;
  return tree.root();
}

}  // namespace coracle::json
