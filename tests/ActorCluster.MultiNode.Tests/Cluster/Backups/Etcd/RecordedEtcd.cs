using System.IO.Compression;
using System.Runtime.CompilerServices;

namespace ActorCluster.MultiNode.Tests.Backups.Etcd;

/// <summary>Files that etcd wrote. <c>record.sh</c> shows their content.</summary>
internal static class RecordedEtcd
{
    public static byte[] Read(string name) => ReadBeside(name);

    private static byte[] ReadBeside(string name, [CallerFilePath] string source = "")
    {
        using var archive = ZipFile.OpenRead(Path.Combine(Path.GetDirectoryName(source)!, "etcd-3.4.23.zip"));
        using var entry = archive.GetEntry(name)!.Open();
        using var bytes = new MemoryStream();
        entry.CopyTo(bytes);
        return bytes.ToArray();
    }
}
