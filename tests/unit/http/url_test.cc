// SPDX-License-Identifier: GPL-2.0-or-later
#include "http/url.h"

#include <gtest/gtest.h>

#include "http/proxy_settings.h"

namespace coracle::http {
namespace {

TEST(Url, KeepsASignedQueryAndHidesItInMessages) {
  const Url url = *parse_url("HTTPS://a%40b:p%3A@CDN.example:443/x%2Fy?sig=a+b%3D#part");
  EXPECT_EQ(url.user_info, "a@b:p:");
  EXPECT_EQ(url.target, "/x%2Fy?sig=a+b%3D");
  EXPECT_EQ(url.redacted(), "https://cdn.example/x%2Fy");
  EXPECT_EQ(parse_url("http://[fd00::1]:5000")->origin(), "http://[fd00::1]:5000");
  for (const char* text : {"a.example", "file:///x", "http://", "http://a:0", "http://a:70000",
                           "http://a/ x", "http://a/\r\nx: y", "http://a\\b"})
    EXPECT_FALSE(parse_url(text)) << text;
}

TEST(Url, ResolvesReferences) {
  const Url base = *parse_url("https://u:p@a.example/b/c/d?q");
  const std::pair<const char*, const char*> cases[] = {
      {"g", "https://a.example/b/c/g"},
      {"../g", "https://a.example/b/g"},
      {"/g?u=http://x", "https://a.example/g?u=http://x"},
      {"/a b/\xc3\xa4%zz%41?c d", "https://a.example/a%20b/%C3%A4%25zz%41?c%20d"},
      {"https://o.example:/x/./y/../z//..", "https://o.example/x/z/"},
      {"?y", "https://a.example/b/c/d?y"},
      {"//o.example/g", "https://o.example/g"},
      {"http://o.example", "http://o.example/"},
      {"../../../g", "https://a.example/g"}};
  for (const auto& [reference, expected] : cases) {
    const Url url = *resolve_url(base, reference);
    EXPECT_EQ(url.origin() + url.target + url.user_info, expected);
  }
}

TEST(ProxySettings, FollowsNoProxyAsGoDoes) {
  const ProxySettings settings{
      "proxy.example:3128", "",
      "Lan.example, .sub.example,*.star.example,10.0.0.0/8,port.example:5000,fd00::1"};
  const auto is_direct = [&](const char* url) { return !*settings.proxy_for(*parse_url(url)); };
  for (const char* url :
       {"https://lan.example", "https://a.lan.example", "https://a.sub.example",
        "https://a.star.example", "https://10.1.2.3", "https://port.example:5000",
        "https://[fd00::1]", "https://localhost", "https://127.0.0.2", "http://other.example"})
    EXPECT_TRUE(is_direct(url)) << url;
  for (const char* url :
       {"https://plan.example", "https://sub.example", "https://11.1.2.3", "https://port.example"})
    EXPECT_FALSE(is_direct(url)) << url;
  const ProxySettings socks{"socks5://u:secret@p.example", "", ""};
  EXPECT_EQ(socks.proxy_for(*parse_url("https://a.example")).error().message,
            "HTTPS_PROXY: socks5 proxies are not supported; use an http:// proxy");
}

}  // namespace
}  // namespace coracle::http
