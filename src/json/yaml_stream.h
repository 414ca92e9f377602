// SPDX-License-Identifier: GPL-2.0-or-later
// Reads the documents of a YAML file one after another. libyaml decodes UTF-8 and UTF-16, skips the
// byte order mark and finds where a document ends.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "base/result.h"
#include "json/tree.h"

namespace coracle::json {

class YamlEvents;

class YamlStream {
 public:
  explicit YamlStream(std::string_view bytes);  // They must outlive the stream.
  ~YamlStream();

  // Replaces the content of `tree` by the next document that is not empty. False: there is none.
  Result<bool> next(Tree& tree, ParseNotes* notes = nullptr);
  // Where that document's value begins, or where next() has found an error.
  size_t line() const { return line_; }
  // By line number, the ASCII text after `prefix` on each line that begins with it. Call next()
  // first.
  std::map<size_t, std::string> comments(std::string_view prefix) const;

 private:
  const std::unique_ptr<YamlEvents> events_;
  size_t line_ = 0;
  bool is_at_end_ = false;
};

}  // namespace coracle::json
