using Akka.Configuration;

namespace ActorCluster.Tests.Harness;

/// <summary>A test of actors with a temporary folder, which is deleted after the last actor has stopped.</summary>
public abstract class FolderTestKit : PatientTestKit
{
    protected FolderTestKit(string hocon = "")
        : this(_ => hocon)
    {
    }

    protected FolderTestKit(Func<string, Config> configOfFolder)
        : this(configOfFolder, Directory.CreateTempSubdirectory("actorcluster-").FullName)
    {
    }

    private FolderTestKit(Func<string, Config> configOfFolder, string folder)
        : base(configOfFolder(folder)) => Folder = folder;

    protected string Folder { get; }

    /// <summary>TestKit calls this while the actors still run, and may still create files.</summary>
    protected override void AfterAll()
    {
        Shutdown(LocalCluster.Patience, verifySystemShutdown: true);
        Directory.Delete(Folder, recursive: true);
    }
}
