namespace ActorCluster.MultiNode.Tests.Harness;

public enum FileDamage
{
    FlippedBit,
    Truncated,
    Missing,
}

internal static class FileDamages
{
    /// <summary>Strikes in the middle of the file, unless a position is given.</summary>
    public static void Inflict(this FileDamage damage, string path, long? position = null)
    {
        if (damage == FileDamage.Missing)
        {
            File.Delete(path);
            return;
        }

        using var file = LiveFile.Open(path);
        var at = file.Position = position ?? file.Length / 2;
        var octet = file.ReadByte();
        file.Position = at;
        file.WriteByte((byte)(octet ^ 1));
        file.SetLength(damage == FileDamage.Truncated ? at : file.Length);
    }
}
