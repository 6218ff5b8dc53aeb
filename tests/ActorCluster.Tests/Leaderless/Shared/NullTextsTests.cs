using ActorCluster.Shared;
using Xunit;

namespace ActorCluster.Tests.Shared;

/// <summary>They are refused before the node is asked, so there is none here.</summary>
public sealed class NullTextsTests
{
    private readonly SharedSet set = new(null!, "set");
    private readonly SharedMap map = new(null!, "map");

    [Fact]
    public void A_null_is_named_as_the_caller_knows_it()
    {
        Refuses("member", () => set.AddAsync((string)null!));
        Refuses("member", () => set.RemoveAsync((string)null!));
        Refuses("members", () => set.AddAsync((IReadOnlyList<string>)null!));
        Refuses("members", () => set.RemoveAsync((IReadOnlyList<string>)null!));
        Refuses("add", () => set.ChangeAsync(null!, []));
        Refuses("remove", () => set.ChangeAsync([], null!));
        Refuses("key", () => map.SetAsync(null!, "v"));
        Refuses("value", () => map.SetAsync("k", null!));
        Refuses("key", () => map.RemoveAsync(null!));
        Refuses("set", () => map.ChangeAsync(null!, []));
        Refuses("remove", () => map.ChangeAsync(new Dictionary<string, string>(), null!));
    }

    [Fact]
    public void A_null_among_texts_is_named_by_their_parameter()
    {
        Refuses("members", () => set.AddAsync(["a", null!]));
        Refuses("members", () => set.RemoveAsync(["a", null!]));
        Refuses("add", () => set.ChangeAsync([null!], []));
        Refuses("remove", () => set.ChangeAsync([], [null!]));
        Refuses("set", () => map.ChangeAsync(new Dictionary<string, string> { ["k"] = null! }, []));
        Refuses("remove", () => map.ChangeAsync(new Dictionary<string, string>(), [null!]));
    }

    private static void Refuses(string parameter, Func<Task> call) =>
        Assert.Equal(parameter, Assert.Throws<ArgumentNullException>(() => { _ = call(); }).ParamName);
}
