using System.Buffers.Binary;

namespace ActorCluster.EntityFrameworkCore.Projecting;

/// <summary>
/// The first half of a projection's owner names the code that writes the rows, and the second half is random. So every takeover also
/// records the build, and one by release 0.8, whose owners are all random, counts as another build.
/// </summary>
internal static class OwnerTag
{
    public static Guid NewOwner(long tag)
    {
        var bytes = Guid.NewGuid().ToByteArray();
        BinaryPrimitives.WriteInt64LittleEndian(bytes, tag);
        return new(bytes);
    }

    public static long Of(Guid owner) => BinaryPrimitives.ReadInt64LittleEndian(owner.ToByteArray());
}
