using ActorCluster.Benchmarks.Events;

namespace ActorCluster.Benchmarks.Comparing;

/// <summary>The programs of one checkout.</summary>
/// <param name="Name">Heads its column.</param>
/// <param name="Node">The server's assembly.</param>
/// <param name="Shop">The assembly of <see cref="TemplateShop.ShopProgram"/>.</param>
internal sealed record Build(string Name, string Node, string Shop)
{
    private const string NodeKey = "ActorCluster.Server.Program";
    private const string Output = "bin/Release/net11.0";

    public static Build Current { get; } =
        new("ActorCluster", (string)AppContext.GetData(NodeKey)!, (string)AppContext.GetData("ActorCluster.TemplateShop.Program")!);

    public static Build Of(DirectoryInfo checkout) => new(
        checkout.Name,
        Path.Combine(checkout.FullName, "src/ActorCluster.Server", Output, "ActorCluster.Server.dll"),
        Path.Combine(checkout.FullName, "tests/ActorCluster.TemplateShop", Output, "ActorCluster.TemplateShop.dll"));

    /// <summary>Starts three node processes.</summary>
    public async Task<OwnBroker> StartNodesAsync(Started started)
    {
        AppContext.SetData(NodeKey, Node);
        var nodes = started.Add(new OwnBroker(version: null));
        await nodes.StartAsync();
        return nodes;
    }
}
