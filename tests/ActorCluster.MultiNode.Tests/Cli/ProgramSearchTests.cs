using ActorCluster.Server.Cli.Keys;
using Xunit;

namespace ActorCluster.MultiNode.Tests.Cli;

public sealed class ProgramSearchTests : IDisposable
{
    private readonly DirectoryInfo _root = Directory.CreateTempSubdirectory("actorcluster-test-");

    public void Dispose() => _root.Delete(recursive: true);

    [Theory]
    [InlineData("npm", "a/npm a/npm.cmd", "a/npm.cmd")]
    [InlineData("job", "a/job.cmd a/job.exe", "a/job.exe")]
    [InlineData("job", "a/job.cmd b/job.exe", "a/job.cmd")]
    [InlineData("job.CMD", "a/job.exe b/job.CMD", "b/job.CMD")]
    [InlineData("python3.12", "b/python3.12.exe", "b/python3.12.exe")]
    [InlineData("b/job", "a/job.exe b/job.cmd", "b/job.cmd")]
    [InlineData("job", "a/job.txt", "job")]
    public void Windows_tries_each_extension_in_each_folder(string name, string files, string expected)
    {
        var path = $"{_root.CreateSubdirectory("a").FullName};;\"{_root.CreateSubdirectory("b").FullName}\"";
        Array.ForEach(files.Split(' '), file => File.WriteAllText(Rooted(file), ""));

        Assert.Equal(Rooted(expected), ProgramSearch.OnWindows(path, ".exe;.cmd;").PathOf(Rooted(name)));
    }

    private string Rooted(string name) => name.Contains('/') ? Path.GetFullPath(name, _root.FullName) : name;
}
