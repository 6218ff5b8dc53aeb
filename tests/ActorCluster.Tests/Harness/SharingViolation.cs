namespace ActorCluster.Tests.Harness;

/// <summary>Lets a simulated folder refuse a rename or a deletion, as Windows does while another program reads the file.</summary>
internal static class SharingViolation
{
    public static void ThrowIf(bool isHeld)
    {
        if (isHeld)
        {
            throw new IOException("the file is being used by another process", unchecked((int)0x80070020));
        }
    }
}
