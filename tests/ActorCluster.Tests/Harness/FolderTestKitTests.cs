using Akka.Actor;
using Xunit;

namespace ActorCluster.Tests.Harness;

public sealed class FolderTestKitTests : FolderTestKit
{
    [Fact]
    public async Task The_folder_is_deleted_only_after_the_actors_have_stopped()
    {
        var hadFolder = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        var actor = ActorOf(dsl => dsl.OnPostStop = _ => hadFolder.SetResult(Directory.Exists(Folder)));
        await actor.Ask<ActorIdentity>(new Identify(null), LocalCluster.Patience);

        Dispose();

        Assert.True(await hadFolder.Task.WaitAsync(LocalCluster.Patience));
        Assert.False(Directory.Exists(Folder));
    }
}
