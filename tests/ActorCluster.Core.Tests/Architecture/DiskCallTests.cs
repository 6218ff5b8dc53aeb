using System.Text.RegularExpressions;
using Xunit;

namespace ActorCluster.Core.Tests.Architecture;

/// <summary>Some of .NET's calls go wrong on one platform. Each has a replacement, whose summary says why.</summary>
public sealed class DiskCallTests
{
    [Theory]
    [InlineData(@"RandomAccess\.FlushToDisk|\.Flush\((true|flushToDisk)", "DiskFlush")]
    [InlineData(@"new DriveInfo\b", "DiskSpace NetworkShare")]
    [InlineData(@"\b(File|Directory)\.(Move|Delete)\b", "DiskNames DiskFolder DiskJournalFolder FileReplacement")]
    public void Only_its_replacements_make_such_a_call(string call, string replacements)
    {
        var callers = Repository.SourcesOf("src/ActorCluster").Concat(Repository.SourcesOf("src/ActorCluster.Server"))
            .Where(file => Regex.IsMatch(File.ReadAllText(file), call)).Select(Path.GetFileNameWithoutExtension);

        Assert.Empty(callers.Except(replacements.Split(' ')));
    }
}
