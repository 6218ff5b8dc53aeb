namespace ActorCluster.MultiNode.Tests.Harness;

public enum FileDamage
{
    FlippedBit,
    Truncated,
    Missing,
}

internal static class FileDamages
{
    public static void Inflict(this FileDamage damage, string path)
    {
        if (damage == FileDamage.Missing)
        {
            File.Delete(path);
            return;
        }

        using var file = File.Open(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite | FileShare.Delete);
        var middle = file.Position = file.Length / 2;
        var octet = file.ReadByte();
        file.Position = middle;
        file.WriteByte((byte)(octet ^ 1));
        file.SetLength(damage == FileDamage.Truncated ? middle : file.Length);
    }
}
