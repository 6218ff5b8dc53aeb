using System.Text.RegularExpressions;
using Xunit;

namespace ActorCluster.Core.Tests.Architecture;

/// <summary>
/// The style of .editorconfig in folders that are new or were rebuilt. Older folders join the list when they are.
/// </summary>
public sealed partial class StyleTests
{
    private const int MaxLineLength = 140;

    public static TheoryData<string> Folders =>
    [
        "src/ActorCluster.AkkaPlugins",
        "src/ActorCluster/ActorStores",
        "src/ActorCluster.Core/ActorStores",
        "src/ActorCluster.Core/Auth",
        "src/ActorCluster.Core/Paxos",
        "src/ActorCluster.Client",
        "src/ActorCluster/Access",
        "src/ActorCluster/Auth",
        "src/ActorCluster/Backups",
        "src/ActorCluster/Breakers",
        "tests/ActorCluster.MultiNode.Tests/Etcd",
        "src/ActorCluster/Hocon",
        "src/ActorCluster/Hosting",
        "src/ActorCluster/Journal",
        "src/ActorCluster/Page",
        "src/ActorCluster/Remoting",
        "src/ActorCluster/Registers",
        "src/ActorCluster/Replication",
        "src/ActorCluster/Shared",
        "src/ActorCluster/StateMachine",
        "src/ActorCluster/Telemetry",
        "src/ActorCluster/Tls",
    ];

    /// <summary>A text for people may be longer: it is easier to find in one piece.</summary>
    [Theory]
    [MemberData(nameof(Folders))]
    public void Lines_are_short(string folder) => Assert.Empty(Find(folder, line => line.Length > MaxLineLength && !line.Contains('"')));

    [Theory]
    [MemberData(nameof(Folders))]
    public void Private_fields_begin_with_an_underscore(string folder) => Assert.Empty(Find(folder, PrivateField().IsMatch));

    [Theory]
    [MemberData(nameof(Folders))]
    public void Blocks_have_braces(string folder) => Assert.Empty(Find(folder, BlockWithoutBraces().IsMatch));

    private static IEnumerable<string> Find(string folder, Func<string, bool> isWrong) =>
        from file in Repository.SourcesOf(folder)
        from line in File.ReadLines(file).Select((text, i) => (Text: text, Number: i + 1))
        where isWrong(line.Text)
        select $"{Path.GetRelativePath(Repository.Root, file)}:{line.Number}: {line.Text.Trim()}";

    [GeneratedRegex(@"^\s*private (readonly )?[\w<>?,\[\]\(\) ]+ [a-z]\w*( = .*)?;$")]
    private static partial Regex PrivateField();

    [GeneratedRegex(@"^\s*(if|foreach|for|using) \(.*\) [^{]*;$")]
    private static partial Regex BlockWithoutBraces();
}
