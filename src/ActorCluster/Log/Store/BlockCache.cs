namespace ActorCluster.Store;

/// <summary>RocksDB's cache of file blocks, for all stores of a node. An open store keeps it alive.</summary>
internal sealed class BlockCache : NativeHandle
{
    public BlockCache(long bytes) => handle = Rocks.CreateCache((nuint)bytes);

    protected override bool ReleaseHandle()
    {
        Rocks.DestroyCache(handle);
        return true;
    }
}
