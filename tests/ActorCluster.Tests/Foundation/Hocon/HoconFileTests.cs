using System.Text;
using ActorCluster.Core;
using ActorCluster.Hocon;
using ActorCluster.Settings;
using Akka.Configuration;
using Xunit;

namespace ActorCluster.Tests.Hocon;

/// <summary>Files: what they include, and how editors save them.</summary>
public sealed class HoconFileTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("actorcluster-hocon-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void File_overrides_and_gives_what_an_included_one_uses()
    {
        Write("base.conf", """
            port = 1000
            actorcluster.members.n1 { client = "127.0.0.1:"${port}, http = "127.0.0.1:8081", remoting = "127.0.0.1:4053" }
            actorcluster.raft.tick = ${tick}
            """);
        var file = Write("node.conf", """
            include "base.conf"
            port = 1001
            tick = 40 milliseconds
            """);

        var settings = NodeSettings.Read(HoconFile.Load(file), new NodeId("n1"));

        Assert.Equal(1001, settings.Self.Client.Port);
        Assert.Equal(TimeSpan.FromMilliseconds(40), settings.Raft.Tick);
    }

    [Fact]
    public void Missing_file_is_empty_unless_it_is_required()
    {
        Assert.Equal("""{"a":"1"}""", Show("include \"no.conf\"\ninclude file(\"no/such.conf\")\na = 1"));
        Assert.StartsWith(
            $"{Path.Combine(_folder, "main.conf")}, line 2, column 1: the file {Path.Combine(_folder, "no.conf")} is required",
            Error("a = 1\ninclude required(file(\"no.conf\"))"));
    }

    [Fact]
    public void Includes_are_relative_to_the_file_that_has_them()
    {
        Write("sub/one.conf", "one = 1\ninclude \"two.conf\"");
        Write("sub/two.conf", "two = ${one}2");
        Write("two.conf", "two = wrong");
        Assert.Equal("""{"one":"1","two":"12"}""", Show("include \"sub/one.conf\""));
        Assert.Equal("""{"two":"wrong"}""", Show($"include {HoconWriter.Quote(Path.Combine(_folder, "two.conf"))}"));
    }

    [Fact]
    public void Name_without_an_extension_means_the_json_and_conf_files_of_that_name()
    {
        Write("base.json", """{ "a": 1, "b": 1 }""");
        Write("base.conf", "b = 2");
        Assert.Equal("""{"a":"1","b":"2"}""", Show("include \"base\""));
    }

    [Fact]
    public void Substitution_of_an_included_file_is_looked_for_beside_the_include_first()
    {
        Write("inner.conf", "own = near\nlist += 1\nboth = [${own}, ${far}]");
        Assert.Equal("""{"x":{"y":{"own":"nearer","list":["1","2"],"both":["nearer","away"]}},"own":"0","far":"away"}""", Show("""
            x.y { include "inner.conf" }
            x.y.own = nearer
            x.y.list += 2
            own = 0
            far = away
            """));
    }

    [Fact]
    public void Files_that_include_each_other_are_refused_with_the_way()
    {
        var other = Write("other.conf", "a = 1\ninclude \"main.conf\"");
        var main = Path.Combine(_folder, "main.conf");
        Assert.Equal(
            $"{other}, line 2, column 1: files include each other in a circle: {main} -> {other} -> {main}; take one of these includes out",
            Error("include \"other.conf\""));
    }

    [Fact]
    public void Error_in_an_included_file_names_that_file()
    {
        var other = Write("other.conf", "a = 1\nb = [");
        Assert.StartsWith($"{other}, line 2, column 5: this '[' is not closed", Error("include \"other.conf\""));
    }

    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16")]
    [InlineData("utf-16BE")]
    [InlineData("utf-32")]
    [InlineData("utf-32BE")]
    public void Byte_order_mark_says_the_encoding(string encoding)
    {
        var file = Path.Combine(_folder, "marked.conf");
        File.WriteAllText(file, "name = \"Zoë €\"\r\n", Encoding.GetEncoding(encoding));
        Assert.Equal("""{"name":"Zoë €"}""", OfficialConfig.Show(HoconFile.Load(file)));
    }

    [Fact]
    public void Other_encodings_are_refused_with_the_file()
    {
        var file = Path.Combine(_folder, "old.conf");
        File.WriteAllText(file, "a = 1\nname = Zoë", Encoding.Latin1);
        Assert.StartsWith($"{file}: the byte 0xEB is not UTF-8", ErrorOf(file));
        File.WriteAllBytes(file, Encoding.Unicode.GetBytes("a = 1"));
        Assert.StartsWith($"{file}: there is a zero byte: this is no text, or UTF-16 without a byte", ErrorOf(file));
        File.WriteAllBytes(file, [.. "\uFEFFa = "u8, 0xEB, .. "\n"u8]);
        Assert.StartsWith($"{file}: the byte 0xEB is not UTF-8", ErrorOf(file));
        File.WriteAllBytes(file, [.. Encoding.Unicode.GetBytes("\uFEFFa = "), 0x00, 0xD8, .. Encoding.Unicode.GetBytes("\n")]);
        Assert.StartsWith($"{file}: a character is not valid UTF-16", ErrorOf(file));
    }

    [Fact]
    public void File_that_cannot_be_read_is_named()
    {
        Assert.Contains("no.conf cannot be read", ErrorOf(Path.Combine(_folder, "no.conf")));
        Assert.Contains($"{_folder} cannot be read", ErrorOf(_folder));
        Assert.Contains("cannot be read", ErrorOf(""));
        Assert.Contains("cannot be included", Error("include \"../\""));
    }

    [Fact]
    public void Text_of_a_program_includes_full_paths_only()
    {
        var file = Write("a.conf", "a = 1");
        Assert.Equal("""{"a":"1"}""", OfficialConfig.Show(HoconFile.Parse($"include {HoconWriter.Quote(file)}")));
        Assert.Contains("include a full path", Assert.Throws<ConfigurationException>(() => HoconFile.Parse("include \"a.conf\"")).Message);
    }

    [Fact]
    public void Files_that_include_two_files_each_end()
    {
        for (var i = 0; i < 40; i++)
        {
            Write($"f{i}.conf", $"include \"f{i + 1}.conf\"\ninclude \"f{i + 1}.conf\"");
        }

        Assert.Contains("more than 1000 files", Error("include \"f0.conf\""));
    }

    [Fact]
    public void An_include_passes_over_a_folder_of_its_name_and_refuses_a_pattern()
    {
        Write("base/other.conf", "a = 2");
        Write("base.conf", "a = 1");
        Assert.Equal(Show("a = 1"), Show("include \"base\""));
        Assert.Contains("name each file", Error("include \"base/*.conf\""));
    }

    private string Show(string text) => OfficialConfig.Show(HoconFile.Load(Write("main.conf", text)));

    private string Error(string text) => ErrorOf(Write("main.conf", text));

    private static string ErrorOf(string file) => Assert.Throws<ConfigurationException>(() => HoconFile.Load(file)).Message;

    private string Write(string name, string text)
    {
        var path = Path.Combine(_folder, name);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, text);
        return path;
    }
}
