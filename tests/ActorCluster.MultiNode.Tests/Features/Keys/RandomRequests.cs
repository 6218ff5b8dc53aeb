using Etcdserverpb;
using Google.Protobuf;
using static ActorCluster.MultiNode.Tests.Grpc.EtcdCalls;

namespace ActorCluster.MultiNode.Tests.Grpc;

/// <summary>Requests on a few keys and leases, right and wrong ones.</summary>
internal sealed class RandomRequests(Random random)
{
    private static readonly string[] Keys = ["a", "ab", "b", "ba", "c", "d"];

    /// <param name="revision">About where the store is.</param>
    public IMessage Next(long revision) => random.Next(20) switch
    {
        < 6 => Put(),
        6 => Delete(),
        < 10 => Range(revision),
        < 13 => new TxnRequest { Compare = { Compare() }, Success = { Branch() }, Failure = { Branch() } },
        < 15 => new LeaseGrantRequest { ID = Lease(), TTL = OneIn(9) ? long.MaxValue : random.Next(1000, 2000) },
        15 => new LeaseRevokeRequest { ID = Lease() },
        16 => new LeaseKeepAliveRequest { ID = Lease() },
        17 => new LeaseTimeToLiveRequest { ID = Lease(), Keys = OneIn(2) },
        18 => new LeaseLeasesRequest(),
        _ => Range(0),
    };

    public WatchCreateRequest Watch(long revision) => new()
    {
        Key = Key(),
        RangeEnd = End(),
        PrevKv = OneIn(2),
        StartRevision = OneIn(2) ? 0 : Math.Max(1, revision + random.Next(-30, 4)),
        Filters = { OneIn(3) ? [(WatchCreateRequest.Types.FilterType)random.Next(2)] : Array.Empty<WatchCreateRequest.Types.FilterType>() },
    };

    /// <summary>Requests that give every watch of these keys an event.</summary>
    public static IEnumerable<IMessage> TouchingAll() =>
    [
        new TxnRequest { Success = { Keys.Select(key => new RequestOp { RequestPut = new PutRequest { Key = Bytes(key) } }) } },
        new DeleteRangeRequest { Key = Bytes("a"), RangeEnd = Bytes("z") },
    ];

    private bool OneIn(int count) => random.Next(count) == 0;

    private long Lease() => random.Next(1, 5);

    private ByteString Key() => Bytes(Keys[random.Next(Keys.Length)]);

    private ByteString End() => OneIn(2) ? ByteString.Empty : OneIn(2) ? Bytes("\0") : Key();

    private PutRequest Put() => random.Next(8) switch
    {
        0 => new() { Key = Key(), IgnoreValue = true },
        1 => new() { Key = Key(), IgnoreLease = true, Value = Bytes("kept") },
        _ => new() { Key = Key(), Value = Bytes($"{random.Next(9)}"), Lease = OneIn(2) ? Lease() : 0, PrevKv = OneIn(2) },
    };

    private DeleteRangeRequest Delete() => new() { Key = Key(), RangeEnd = OneIn(2) ? ByteString.Empty : Key(), PrevKv = OneIn(2) };

    private RangeRequest Range(long revision) => new()
    {
        Key = Key(),
        RangeEnd = End(),
        Limit = random.Next(4),
        KeysOnly = OneIn(4),
        CountOnly = OneIn(6),
        Revision = revision == 0 ? 0 : Math.Max(0, revision + random.Next(-9, 2)),
        SortOrder = (RangeRequest.Types.SortOrder)random.Next(3),
    };

    private Compare Compare() => OneIn(2)
        ? new() { Key = Key(), Target = Etcdserverpb.Compare.Types.CompareTarget.Lease, Lease = random.Next(3) }
        : new() { Key = Key(), RangeEnd = End(), Result = (Compare.Types.CompareResult)random.Next(4), Version = random.Next(3) };

    private IEnumerable<RequestOp> Branch() => Enumerable.Range(0, random.Next(4)).Select(_ => random.Next(4) switch
    {
        0 => new RequestOp { RequestDeleteRange = Delete() },
        1 => new RequestOp { RequestRange = Range(0) },
        _ => new RequestOp { RequestPut = Put() },
    });
}
