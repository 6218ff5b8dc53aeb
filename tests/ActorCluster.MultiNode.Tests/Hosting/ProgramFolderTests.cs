using System.Text.Json.Nodes;
using ActorCluster.Server.Nodes;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Hosting;

/// <summary>The files beside the program, which the tool's packages and the image have too.</summary>
public sealed class ProgramFolderTests
{
    private static readonly string Program = OwnProcess.Command().FileName;
    private static readonly string Folder = Path.GetDirectoryName(Program)!;

    [Fact]
    public void The_notices_have_each_package_with_a_copyright_line_and_each_license_with_its_text()
    {
        var notices = File.ReadAllText(Path.Combine(Folder, "THIRD-PARTY-NOTICES.txt")).ReplaceLineEndings("\n");
        var dependencies = JsonNode.Parse(File.ReadAllText(Path.Combine(Folder, "ActorCluster.Server.deps.json")))!;
        var packages = dependencies["targets"]!.AsObject().Last().Value!.AsObject()
            .Where(each => (each.Value!["runtime"] ?? each.Value["native"]) is not null && !each.Key.StartsWith("ActorCluster"))
            .Select(each => each.Key.Replace('/', ' ')).ToList();

        Assert.True(packages.Count > 50);
        Assert.All(packages, package => Assert.Matches($"\n{package}\n  .*(Copyright|©).*\n  (License|See)", notices));
        Assert.All(["LevelDB", "Snappy", "zlib", "bzip2", "LZ4", "Zstandard"], work => Assert.Contains($"\n{work}, in RocksDB\n", notices));
        var licenses = notices[..notices.IndexOf("\n===")].Split('\n').Where(line => line.StartsWith("  License: ")).Distinct();
        Assert.All(licenses, line => Assert.Contains($"=\n{line.Split(' ')[^1]}\n=", notices));
        Assert.Contains("Permission is hereby granted", notices);
    }

    [Theory]
    [Long]
    [InlineData("rocksdb")]
    [InlineData("e_sqlite3")]
    public async Task A_native_library_that_does_not_load_ends_a_node_with_code_2_and_the_loaders_reason(string library)
    {
        var copy = Directory.CreateTempSubdirectory("actorcluster-test-").FullName;
        try
        {
            foreach (var file in new DirectoryInfo(Folder).GetFiles())
            {
                var target = Path.Combine(copy, file.Name);
                if (file.Name.Contains(library, StringComparison.Ordinal) && !file.Name.StartsWith("SQLitePCLRaw"))
                {
                    await File.WriteAllBytesAsync(target, new byte[4096]);
                }
                else
                {
                    file.CopyTo(target);
                }
            }

            var settings = Path.Combine(copy, "n1.conf");
            await File.WriteAllTextAsync(settings, ServedNode.Member("n1"));
            var program = Path.Combine(copy, Path.GetFileName(Program));

            var result = await Tool.RunAsync(program, "", "node", "--config", settings, "--name", "n1", "--data", copy);

            Assert.True(result.ExitCode == 2, $"{result}");
            Assert.Contains($"the native library {library} cannot be loaded", result.Error);
            Assert.True(!OperatingSystem.IsLinux() || result.Error.Contains("invalid ELF header"), result.Error);
        }
        finally
        {
            Directory.Delete(copy, recursive: true);
        }
    }
}
